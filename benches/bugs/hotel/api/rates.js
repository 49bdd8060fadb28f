const { sql } = require('../lib/db');

const cache = new Map(); // at most 100 nights, for a minute each

/** The price of a night in cents, if it is on sale. @type {(night: string) => Promise<number | undefined>} */
exports.rate = async (night) => {
  const known = cache.get(night);
  if (known?.until > performance.now()) return known.cents;
  const [row] = await sql('SELECT cents FROM nights WHERE night = $1', night);
  cache.set(night, { cents: row?.cents, until: performance.now() + 60000 });
  if (cache.size > 100) cache.delete(cache.keys().next().value);
  return row?.cents;
};
