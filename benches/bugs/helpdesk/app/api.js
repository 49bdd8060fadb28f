const http = require('http');
const { setTimeout: sleep } = require('timers/promises');
const Connection = require('./connection');
const memoize = require('./memoize');
const records = require('./records');

const DEADLINE = 4200;
const storeVersion = memoize(records.version);

async function enqueue(id) {
  const queue = new Connection('queue', 11300);
  try {
    await queue.ask('use tickets');
    const reply = await queue.ask(`put 0 0 5 ${id.length}\r\n${id}`);
    if (!reply.startsWith('INSERTED')) throw new Error(`queue: ${reply}`);
  } finally {
    queue.close();
  }
}

async function put(kind, name, value, isAnswered) {
  if (await storeVersion() !== '1') throw new Error('unsupported store');
  await records.set(`${kind}/${name}`, value);
  if (kind === 'topics') return 'saved';
  await enqueue(name);
  for (let delay = 10; !isAnswered(); delay = Math.min(2 * delay, 200)) {
    await sleep(delay);
    const agent = await records.get(`assignments/${name}`);
    if (agent) return `${name} is with ${agent}`;
  }
}

const server = http.createServer((request, response) => {
  let answered = false;
  const answer = (status, text) => {
    if (!answered) response.writeHead(status).end(`${text}\n`);
    answered = true;
  };
  if (request.url === '/alive') return answer(200, 'alive');
  const [, kind, name, value] = /^\/(topics|tickets)\/([\w-]+)\/(\w+)$/.exec(request.url) ?? [];
  if (request.method !== 'PUT' || !kind) return answer(404, 'not found');
  const timer = setTimeout(answer, DEADLINE, 503, 'not done in time');
  put(kind, name, value, () => answered)
    .then((text) => answer(200, text), (error) => answer(503, error.message))
    .finally(() => clearTimeout(timer));
}).listen(3000);

require('./shutdown')((done) => server.close(done));
storeVersion().then((version) => console.log(`store version ${version}`), (error) => console.error(error.message));
