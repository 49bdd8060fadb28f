// The client of the store.
const ask = require('./pool')('store', 7000);

async function call(command, pattern) {
  const reply = await ask(command);
  const match = pattern.exec(reply);
  if (!match) throw new Error(`store answered "${reply}" to "${command}"`);
  return match[1];
}

exports.version = () => call('VERSION', /^VERSION (\d+)$/);
exports.get = (key) => call(`GET ${key}`, /^(?:NONE|VALUE (.+))$/);
exports.set = (key, value) => call(`SET ${key} ${value}`, /^OK$/);
