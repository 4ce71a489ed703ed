/** The strings of the Import page. */
import { FORMAT_NAMES } from '@tdnode/importer';

const rowsText = (rows: string): string => (rows === '1' ? '1 row' : `${rows} rows`);

export const importEn = {
  data: 'Data',
  placeholder:
    'Paste rows of a table or a CSV file with a time in each row, or line protocol. Or drop a file here: CSV, JSON lines, Parquet, xlsx or gzip.',
  file: 'File',
  database: 'Database',
  table: 'Table',
  write: 'Write',
  stop: 'Stop',
  done: (rows: string) => `${rowsText(rows)} written.`,
  failed: (rows: string, why: string) => `Stopped after ${rowsText(rows)}: ${why}`,
  counts: (read: string, repeated: string, refused: string) =>
    ` Read: ${read}, repeated: ${repeated}, refused: ${refused}.`,
  scanning: (rows: string) => `Detecting types: ${rows} rows`,
  writing: (rows: string) => `${rows} rows`,
  options: 'Options',
  automatic: 'automatic',
  tag: 'tag',
  isTag: (column: string) => `${column} is a tag`,
  typeOf: (column: string) => `Type of ${column}`,
  lines:
    'This is line protocol: it names its tables and tags itself, and missing ones are created.',
  precision: 'Precision',
  precisions: { s: 'seconds', ms: 'milliseconds', us: 'microseconds', ns: 'nanoseconds' },
  choosePrecision: 'As nanoseconds, some of these timestamps are in 1970. Choose their precision.',
  noTimes: "The points have no timestamps, and get the server's time.",
  timestamp: (columns: string, format: string, hasPeriods: boolean, example: string) =>
    `Timestamp from ${columns}: ${format}${hasPeriods ? ', start of each period' : ''}, as in “${example}”.`,
  formats: FORMAT_NAMES,
  zone: (name: string, source: string) => `Time zone: ${name}, from ${source}.`,
  zoneSources: { option: 'the option timezone', header: 'the header', session: 'this session' },
  ownZone: 'Time zone: given by the values.',
  range: (first: string, last: string) => `First time: ${first}. Last time: ${last}.`,
  sampled: (rows: string) => `Only the first ${rows} rows were examined. `,
  partial: (rows: string) => `Of the first ${rows} rows, `,
  found: (rows: string, bad: string) =>
    `${rowsText(rows)} can be written.${bad === '0' ? '' : ` Lines that cannot: ${bad}.`}`,
  discarded: (rows: string) =>
    `${rowsText(rows)} ${rows === '1' ? 'was' : 'were'} discarded because the table has those times already. To replace the stored values, set the option overwrite to yes and write again.`,
  repeated: (rows: string) =>
    `${rowsText(rows)} ${rows === '1' ? 'has' : 'have'} the same time as an earlier row, and a table keeps only one.`,
  repeatedApart: (option: string) =>
    `Another time tells the rows of one time apart. To keep them, set the option time to ${option} and import into a new table.`,
  line: (line: number, reason: string) => `Line ${line}: ${reason}`,
  preview: 'First rows',
  programs: 'From a program',
  readOnly: 'This user is read-only.',
};

export const importZh: typeof importEn = {
  data: '数据',
  placeholder:
    '粘贴表格、每行带时间的 CSV 或行协议数据，也可以把 CSV、JSON Lines、Parquet、xlsx 或 gzip 文件拖到这里。',
  file: '文件',
  database: '数据库',
  table: '表',
  write: '写入',
  stop: '停止',
  done: (rows) => `已写入 ${rows} 行。`,
  failed: (rows, why) => `写入 ${rows} 行后停止：${why}`,
  counts: (read, repeated, refused) =>
    `读取 ${read} 行，时间重复 ${repeated} 行，拒绝 ${refused} 行。`,
  scanning: (rows) => `正在识别类型：${rows} 行`,
  writing: (rows) => `${rows} 行`,
  options: '选项',
  automatic: '自动',
  tag: '标签',
  isTag: (column) => `将 ${column} 设为标签`,
  typeOf: (column) => `${column} 的类型`,
  lines: '这是行协议：其中已包含表名和标签，缺少的表会自动创建。',
  precision: '精度',
  precisions: { s: '秒', ms: '毫秒', us: '微秒', ns: '纳秒' },
  choosePrecision: '按纳秒解析时，部分时间戳落在 1970 年。请选择精度。',
  noTimes: '这些数据点没有时间戳，将使用服务器时间。',
  timestamp: (columns, format, hasPeriods, example) =>
    `时间戳取自 ${columns}：${format}${hasPeriods ? '，取各时段的起点' : ''}，例如“${example}”。`,
  formats: {
    dmy: '日-月-年',
    mdy: '月-日-年',
    ymd: '年-月-日',
    date: '形如 20240131 的日期',
    s: '自 1970 年起的秒数',
    ms: '自 1970 年起的毫秒数',
    us: '自 1970 年起的微秒数',
    ns: '自 1970 年起的纳秒数',
    excel: 'Excel 日期序列号',
    pattern: '按格式模板',
    now: '服务器时间',
  },
  zone: (name, source) => `时区：${name}，来自${source}。`,
  zoneSources: { option: '选项 timezone', header: '表头', session: '当前会话' },
  ownZone: '时区：由各个值自身确定。',
  range: (first, last) => `最早时间：${first}。最晚时间：${last}。`,
  sampled: (rows) => `仅检查了前 ${rows} 行。`,
  partial: (rows) => `前 ${rows} 行中，`,
  found: (rows, bad) => `可写入 ${rows} 行。${bad === '0' ? '' : `无法写入：${bad} 行。`}`,
  discarded: (rows) =>
    `${rows} 行因表中已有相同时间而被丢弃。要替换已存的值，请把选项 overwrite 设为 yes 后重新写入。`,
  repeated: (rows) => `有 ${rows} 行与前面的行时间相同，而一张表对每个时间只保留一行。`,
  repeatedApart: (option) =>
    `另一个时间可以区分时间相同的行。要保留它们，请把选项 time 设为 ${option}，并导入新表。`,
  line: (line, reason) => `第 ${line} 行：${reason}`,
  preview: '前几行',
  programs: '从程序写入',
  readOnly: '此用户只有读权限。',
};
