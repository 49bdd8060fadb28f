// Selects the tube from which a connection takes jobs.
module.exports = async (queue) => {
  await queue.ask('watch tickets');
};
