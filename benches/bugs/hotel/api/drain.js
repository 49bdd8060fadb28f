/** On SIGTERM, lets each running request close its connection. @type {(server: import('http').Server) => void} */
exports.drainOnStop = (server) => {
  const running = new Set();
  server.on('request', (req, res) => {
    running.add(res);
    res.on('close', () => running.delete(res));
  });
  process.on('SIGTERM', () => {
    for (const res of running) if (!res.headersSent) res.setHeader('connection', 'close');
  });
};
