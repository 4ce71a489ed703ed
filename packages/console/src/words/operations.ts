/** The strings of the operations pages. Each key becomes a section of the dictionary. */
import { durationEn, durationZh } from './duration.ts';

export const operationsEn = {
  alerts: {
    active: 'Firing and pending',
    noneActive: 'Nothing is firing.',
    first: (shown: string, all: string) => `The first ${shown} of ${all}`,
    rules: 'Rules',
    noRules:
      'No rules yet. Create one on the Query page: create alert hot every 10s for 1m as select tbname, last(v) as v from d.m group by tbname having last(v) > 80',
    name: 'Alert',
    status: 'Status',
    labels: 'Labels',
    value: 'Value',
    since: 'Since',
    evaluated: 'Last evaluated',
    schedule: (everyMs: number, forMs: number) =>
      `every ${durationEn(everyMs)}${forMs === 0 ? '' : `, fires after ${durationEn(forMs)}`}`,
    statuses: {
      waiting: 'Waiting',
      ok: 'OK',
      pending: 'Pending',
      firing: 'Firing',
      failing: 'Failing',
    },
  },
  backups: {
    title: 'Backups',
    noBackups: 'None. Take one with “backup database” or “backup cluster”.',
    noTarget: 'Backups are not configured. Set backupTarget in taos.cfg.',
    takenAt: 'Taken',
    restorableUntil: 'Restorable up to',
    status: 'Status',
    complete: 'complete',
  },
};

export const operationsZh: typeof operationsEn = {
  alerts: {
    active: '触发中和待触发',
    noneActive: '没有触发中的告警。',
    first: (shown, all) => `共 ${all} 条，显示前 ${shown} 条`,
    rules: '规则',
    noRules:
      '还没有规则。可在“查询”页创建：create alert hot every 10s for 1m as select tbname, last(v) as v from d.m group by tbname having last(v) > 80',
    name: '告警',
    status: '状态',
    labels: '标签',
    value: '值',
    since: '开始时间',
    evaluated: '上次评估',
    schedule: (everyMs, forMs) =>
      `每 ${durationZh(everyMs)}${forMs === 0 ? '' : `，持续 ${durationZh(forMs)}后触发`}`,
    statuses: {
      waiting: '等待评估',
      ok: '正常',
      pending: '待触发',
      firing: '触发中',
      failing: '评估失败',
    },
  },
  backups: {
    title: '备份',
    noBackups: '没有备份。可用“backup database”或“backup cluster”创建。',
    noTarget: '尚未配置备份。请在 taos.cfg 中设置 backupTarget。',
    takenAt: '备份时间',
    restorableUntil: '可还原至',
    status: '状态',
    complete: '完整',
  },
};
