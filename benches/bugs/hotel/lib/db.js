const { Pool } = require('pg');

const pool = new Pool({
  max: 6, idleTimeoutMillis: 4000, connectionTimeoutMillis: 2000, query_timeout: 2500, statement_timeout: 2500,
});
pool.on('error', (error) => console.error(`idle database connection: ${error.message}`));

/** Runs one statement, which is its own transaction. @type {(text: string, ...values: any[]) => Promise<any[]>} */
exports.sql = async (text, ...values) => (await pool.query(text, values)).rows;
