// A key-value server.
const net = require('net');
const readline = require('readline');
const journal = require('./journal');

const values = journal.load();

function execute([verb, key, value]) {
  if (verb === 'VERSION') return 'VERSION 1';
  if (verb === 'GET') return values.has(key) ? `VALUE ${values.get(key)}` : 'NONE';
  if (verb !== 'SET' || !value) return 'ERROR';
  journal.append(key, value);
  values.set(key, value);
  return 'OK';
}

const server = net.createServer({ noDelay: true }, (socket) => {
  const drop = () => socket.destroy();
  readline.createInterface({ input: socket.on('error', drop), crlfDelay: Infinity })
    .on('error', drop)
    .on('line', (line) => socket.write(`${execute(line.split(' '))}\r\n`));
}).listen(7000);

require('./shutdown')((done) => server.close(done));
