// Part of `npm run build`: the copyright and licence texts of every library that is bundled into ./dist.
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const NOTICE_FILE = /^(licen[cs]e|copying|notice)/iu;
const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/u;
const RULE = '='.repeat(100);

function noticeOf(folder) {
  const read = (name) => readFileSync(path.join(folder, name), 'utf8').trim();
  const { name, version, license, author } = JSON.parse(read('package.json'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && NOTICE_FILE.test(entry.name))
    .map((entry) => read(entry.name));
  if (texts.length === 0) {
    if (license === undefined) throw new Error(`${name} is bundled, but states no licence`);
    const by = author === undefined ? '' : ` Author: ${author.name ?? author}.`;
    texts.push(`The package has no licence file; its package.json names ${license}.${by}`);
  }
  return [`${RULE}\n${name} ${version} (${license})\n${RULE}`, ...texts].join('\n\n');
}

/** The notices file for `inputs`, the bundled source files, whose paths start at `root`. */
export function noticesFor(root, inputs) {
  const folders = new Set(inputs.flatMap((input) => PACKAGE_FOLDER.exec(input) ?? []));
  const notices = [...folders]
    .sort((a, b) => a.localeCompare(b, 'en'))
    .map((folder) => noticeOf(path.join(root, folder)));
  return `TDnode's programs, console and manual contain the following third-party software.\n\n${notices.join('\n\n')}\n`;
}
