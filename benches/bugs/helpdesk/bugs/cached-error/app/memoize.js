// Shares the result of an asynchronous function among all callers.
module.exports = (load) => {
  let result;
  return () => {
    result ??= load();
    return result;
  };
};
