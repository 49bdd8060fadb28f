const fs = require('fs');

const PATH = '/records/journal';

// The final semicolon tells a complete entry from an interrupted one.
exports.load = () => {
  const text = fs.readFileSync(PATH, { encoding: 'utf8', flag: 'a+' });
  return new Map([...text.matchAll(/^(\S+) (\S+);$/gm)].map((entry) => entry.slice(1)));
};

exports.append = (key, value) => fs.appendFileSync(PATH, `\n${key} ${value};`);
