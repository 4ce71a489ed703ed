/** Selects, DDL and TDnode's other statements. */
import { parseStatement, printStatement } from '@tdnode/sql';
import type { PreparedStatement, StatementHost } from './statement.ts';

/** Prepares any statement that the coordinator runs. */
export function prepareOrdinary(text: string, host: StatementHost): PreparedStatement {
  return {
    isWrite: !/^(?:select|with|values|show|desc|explain|use|\()/i.test(text),
    async describe(types, signal) {
      const parameters = types.map(() => ({ type: 'integer', text: '1' }) as const);
      const statement = parseStatement(text, { postgres: { parameters } });
      return statement.kind === 'select'
        ? host.service.describeSelect(statement, text, host.context(signal))
        : undefined;
    },
    async execute(parameters, signal) {
      const statement = parseStatement(text, { postgres: { parameters } });
      const context = host.context(signal);
      const result = await (statement.kind === 'select' || statement.kind === 'insert'
        ? host.service.executeParsed(statement, text, context)
        : host.service.execute(Buffer.from(printStatement(statement)), context));
      return result.kind === 'rows' ? { kind: 'rows', result } : { kind: 'done', tag: 'OK' };
    },
  };
}
