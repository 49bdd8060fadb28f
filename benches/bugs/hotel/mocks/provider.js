// What both mocks share: requests are stored durably, once for each idempotency key.
const { promisify } = require('util');
const { Database } = require('sqlite3');
const { serve } = require('../lib/serve');

const db = new Database('/var/lib/mock/store.db');
db.serialize();
db.exec(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS items (id INTEGER PRIMARY KEY, key TEXT UNIQUE, booking TEXT, cents INT, announced INT);
  CREATE INDEX IF NOT EXISTS news ON items (id) WHERE announced IS NULL`);

/** @type {(text: string, ...values: any[]) => Promise<any[]>} */
const sql = exports.sql = promisify(db.all.bind(db));

/** Serves POST and GET /NAME, and POST /faults for trials by hand. @type {(name: string) => void} */
exports.provide = (name) => {
  let faults = [];
  serve({
    [`POST /${name}`]: async ({ req, res, body }) => {
      const key = req.headers['idempotency-key'];
      if (!key || !body.booking) return [400, { error: 'needs an idempotency key and a booking' }];
      const fault = faults.shift();
      if (typeof fault === 'number') return [fault, { error: 'not now' }];
      await sql('INSERT OR IGNORE INTO items (key, booking, cents) VALUES (?, ?, ?)', key, body.booking, body.cents);
      const [{ id }] = await sql('SELECT id FROM items WHERE key = ?', key);
      if (fault === 'cut') res.writeHead(201, { 'content-length': 99 }).write('{"id":', () => res.destroy());
      return [201, { id: `${name}-${id}`, key }];
    },
    [`GET /${name}`]: async () => [200, (await sql('SELECT group_concat(booking, char(10)) AS ids FROM items'))[0].ids ?? ''],
    'POST /faults': async ({ body }) => [200, faults = Array.from(body)],
  });
};
