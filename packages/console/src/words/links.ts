/** The texts of shared queries, in both languages. */

export const linksEn = {
  share: {
    open: 'Share',
    title: 'Link to this query',
    link: 'Link',
    help: 'The link has the text of this tab, with its database, dialect, time zone and time range. Readers log in as themselves, and nothing runs until they press Run.',
    hasSecret:
      'The text may contain a password or a token. Everyone who gets the link can read it.',
    isLocal: (host: string) =>
      `The address ${host} works only on this computer. For others, open the console by its host name.`,
    noDialect:
      'The link names no dialect, so each reader’s default applies. To fix one, choose it first.',
    tooLong: (most: string) =>
      `This text is too long for a link, which may have ${most} characters. Shorten it, or send it as a file.`,
    notCopied: 'The browser did not allow copying. The link is selected, so copy it yourself.',
  },
  linked: {
    note: (zone: string) =>
      `From a link: read it before you run it. This tab has its own database, dialect, time range and time zone (${zone}).`,
    detach: 'Use my settings',
    refused: 'The link was not opened.',
    damaged: 'It is incomplete or damaged. Copy the whole link, or ask for a new one.',
    newer: 'It comes from a newer release of TDnode.',
    tooLong: (most: string) => `It has more than ${most} characters.`,
    invalid: (parameter: string) =>
      `Its parameter “${parameter}” is missing or invalid. Ask for a new link.`,
    noRoom: (most: number) =>
      `The link needs a new tab, and ${most} are open. Close one to open it.`,
  },
};

export const linksZh: typeof linksEn = {
  share: {
    open: '分享',
    title: '此查询的链接',
    link: '链接',
    help: '链接包含此标签页的文本及其数据库、方言、时区和时间范围。对方用自己的账号登录，点击“执行”前不会执行任何语句。',
    hasSecret: '文本中可能含有密码或令牌，得到链接的人都能看到。',
    isLocal: (host) => `地址 ${host} 只能在本机使用。如需发给他人，请用主机名打开控制台。`,
    noDialect: '链接未指定方言，将使用对方的默认方言。如需固定，请先选择方言。',
    tooLong: (most) => `文本太长，链接最多 ${most} 个字符。请缩短文本，或以文件形式发送。`,
    notCopied: '浏览器不允许复制。链接已选中，请手动复制。',
  },
  linked: {
    note: (zone) =>
      `来自链接：请先阅读再执行。此标签页使用自己的数据库、方言、时间范围和时区（${zone}）。`,
    detach: '改用我的设置',
    refused: '未能打开链接。',
    damaged: '链接不完整或已损坏。请复制完整的链接，或请对方重新发送。',
    newer: '链接来自更新版本的 TDnode。',
    tooLong: (most) => `链接超过 ${most} 个字符。`,
    invalid: (parameter) => `链接的参数“${parameter}”缺失或无效。请对方重新发送。`,
    noRoom: (most) => `链接需要新的标签页，但已打开 ${most} 个。关闭一个即可打开。`,
  },
};
