// A client for line-based protocols, with one command in progress at a time.
const net = require('net');
const { EventEmitter, once } = require('events');

module.exports = class Connection extends EventEmitter {
  input = '';

  constructor(host, port) {
    super();
    this.host = host;
    this.socket = net.connect({ host, port, family: 4, noDelay: true })
      .on('data', (chunk) => { this.input += chunk; this.emit('change'); })
      .on('error', (error) => { this.reason = error.code; })
      .on('close', () => this.emit('change'));
  }

  get closed() { return this.socket.destroyed; }

  close() { this.socket.destroy(); }

  ask(command, timeout) {
    this.socket.write(`${command}\r\n`);
    return this.read(timeout);
  }

  async read(timeout = 2000) {
    while (!this.input.includes('\r\n')) {
      if (this.closed) throw new Error(`${this.host}: ${this.reason ?? 'closed'}`);
      const expiry = new AbortController();
      const timer = setTimeout(() => expiry.abort(), timeout);
      try {
        await once(this, 'change', { signal: expiry.signal });
      } catch {
        throw new Error(`${this.host}: timed out`);
      } finally {
        clearTimeout(timer);
      }
    }
    const [line] = this.input.split('\r\n', 1);
    this.input = this.input.slice(line.length + 2);
    return line;
  }
};
