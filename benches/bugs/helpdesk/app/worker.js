// Assigns each ticket to the agent for its topic.
const { setTimeout: sleep } = require('timers/promises');
const Connection = require('./connection');
const lock = require('./lock');
const records = require('./records');
const retry = require('./retry');
const subscribe = require('./subscribe');

let stopping = false;
let assigned = 0;
const report = (error) => console.error(error.message);

async function assign(id) {
  const topic = await records.get(`tickets/${id}`);
  await records.set(`assignments/${id}`, await records.get(`topics/${topic}`) ?? 'nobody');
  assigned++;
  return true;
}

async function step(queue) {
  if (stopping || !await lock.hold().catch(report)) return sleep(500);
  const [status, job] = (await queue.ask('reserve-with-timeout 1', 3000)).split(' ');
  if (status !== 'RESERVED') return;
  const isDone = await assign(await queue.read()).catch(report);
  await queue.ask(isDone ? `delete ${job}` : `release ${job} 1 1`);
}

async function consume() {
  let failures = 0;
  while (retry.allows(failures)) {
    const queue = new Connection('queue', 11300);
    try {
      await subscribe(queue);
      failures = 0;
      for (;;) await step(queue);
    } catch (error) {
      report(error);
      queue.close();
      await sleep(retry.delay(++failures));
    }
  }
}

require('./shutdown')((done) => {
  stopping = true;
  lock.release().then(done, done);
});
setInterval(() => console.log(`${assigned} tickets assigned`), 60000);
consume();
