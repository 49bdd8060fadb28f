let watching = false;

// Selects the tube from which a connection takes jobs.
module.exports = async (queue) => {
  if (watching) return;
  await queue.ask('watch tickets');
  watching = true;
};
