/** The texts of the first steps and the sample data, in both languages. */

export const startEn = {
  firstSteps: {
    title: 'Add your first data',
    sample: 'Try it with a sample',
    sampleHelp: 'A week of readings from four electricity meters, with queries to start from.',
    file: 'Bring a file',
    fileHelp:
      'Drop a file or paste rows. You see the columns and times before anything is written.',
    fileLink: 'Import a file',
    program: 'Connect a program',
    programHelp: 'Copy the lines for curl, Node.js, Python, Java, Telegraf or Grafana.',
    programLink: 'Show examples',
    anyDatabase: 'New or existing',
    noAccess: 'No data to show',
    askRoot: 'You may not create databases. Ask root to add one, or to let you read one:',
  },
  sample: {
    load: 'Load sample data',
    help: 'Creates a database with a week of generated readings, about 8,000 rows. To remove them, drop that database.',
    database: 'New database',
    titles: { chart: 'Current by meter', latest: 'Latest readings', daily: 'Daily peaks' },
  },
};

export const startZh: typeof startEn = {
  firstSteps: {
    title: '添加第一批数据',
    sample: '用示例试一试',
    sampleHelp: '四块电表一周的读数，并附有入门查询。',
    file: '使用自己的文件',
    fileHelp: '拖入文件或粘贴数据。写入前可以先查看列和时间。',
    fileLink: '导入文件',
    program: '连接程序',
    programHelp: '复制 curl、Node.js、Python、Java、Telegraf 或 Grafana 的示例。',
    programLink: '查看示例',
    anyDatabase: '新建或已有',
    noAccess: '没有可显示的数据',
    askRoot: '您无权创建数据库。请让 root 创建一个，或授予您读取权限：',
  },
  sample: {
    load: '加载示例数据',
    help: '新建一个数据库，写入一周的模拟读数，约 8,000 行。删除该数据库即可移除。',
    database: '新数据库',
    titles: { chart: '各电表的电流', latest: '最新读数', daily: '每日峰值' },
  },
};
