const { setTimeout: sleep } = require('timers/promises');
const Connection = require('./connection');

const SIZE = 4;

// Returns a function that sends an idempotent command over a pooled connection.
module.exports = (host, port) => {
  const idle = [];
  let busy = 0;

  async function send(command) {
    const reused = idle.pop();
    const connection = reused ?? new Connection(host, port);
    try {
      return await connection.ask(command);
    } catch (error) {
      if (!reused?.closed) throw error;
      // The other idle connections are probably dead too.
      idle.splice(0).forEach((other) => other.close());
      return await send(command);
    } finally {
      if (!connection.closed) idle.push(connection);
    }
  }

  return async (command) => {
    for (let waits = 0; busy >= SIZE; waits++) {
      if (waits === 100) throw new Error(`${host}: pool exhausted`);
      await sleep(20);
    }
    busy++;
    const reply = await send(command).finally(() => busy--);
    return reply;
  };
};
