const fs = require('fs');

const PATH = '/records/journal';

// The final semicolon tells a complete entry from an interrupted one.
exports.load = () => {
  const text = fs.readFileSync(PATH, { encoding: 'utf8', flag: 'a+' });
  return new Map([...text.matchAll(/^(\S+) (\S+);$/gm)].map((entry) => entry.slice(1)));
};

const pending = [];
exports.append = (key, value) => pending.push(`\n${key} ${value};`);
process.on('exit', () => fs.appendFileSync(PATH, pending.join('')));
