const { sql } = require('../lib/db');

/**
 * Takes a room, once for each id. False if the night is sold out.
 * @type {(id: string, night: string, email: string, cents: number) => Promise<boolean>}
 */
exports.reserve = async (id, night, email, cents) => {
  const [{ free, known }] = await sql(`SELECT free, EXISTS (SELECT FROM bookings WHERE id = $1) AS known
    FROM nights WHERE night = $2`, id, night);
  if (known) return true;
  if (free === 0) return false;
  await sql(`WITH new AS (INSERT INTO bookings VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING night)
    UPDATE nights SET free = $5 WHERE night IN (SELECT night FROM new)`, id, night, email, cents, free - 1);
  return true;
};
