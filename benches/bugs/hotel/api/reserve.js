const { sql } = require('../lib/db');

/**
 * Takes a room, once for each id. False if the night is sold out.
 * @type {(id: string, night: string, email: string, cents: number) => Promise<boolean>}
 */
exports.reserve = async (id, night, email, cents) => {
  try {
    await sql(`WITH new AS (INSERT INTO bookings VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING night)
      UPDATE nights SET free = free - 1 WHERE night IN (SELECT night FROM new)`, id, night, email, cents);
    return true;
  } catch (error) {
    if (error.constraint === 'nights_free_check') return false;
    throw error;
  }
};
