// Gives a queue a past, by writing to a broker's history.sqlite as persistence/FORMAT.md describes it.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';

const varint = (value) => (value < 128 ? [value] : [value % 128 + 128, ...varint(value >> 7)]);

// Replaces the history. `lengths` has one number for each minute up to now. The broker has to be halted.
export function writePast(broker, queue, lengths) {
  const series = createHash('sha256').update(`q\x01/${queue}`).digest().readBigInt64LE();
  const end = Math.floor(Date.now() / 1000);
  const frames = lengths.map((length, n) => {
    const since = end - 60 * (lengths.length - n);
    return `INSERT INTO frames VALUES (NULL, 1000, 1, ${since}, ${since + 60});
      INSERT INTO samples VALUES (last_insert_rowid(), ${series}, x'01${Buffer.from(varint(length)).toString('hex')}');`;
  });
  const erase = 'DELETE FROM samples; DELETE FROM frames; DELETE FROM chains;';
  execFileSync('sqlite3', [join(broker.directory, 'data/history.sqlite'), `${erase} INSERT INTO chains VALUES (1000, 1, ${end}, 1000); ${frames.join('')}`]);
}
