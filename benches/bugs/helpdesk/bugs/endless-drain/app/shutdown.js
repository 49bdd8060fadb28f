// Runs `drain` on SIGTERM, and then exits.
module.exports = (drain) => process.on('SIGTERM', () => {
  drain(() => process.exit(0));
});
