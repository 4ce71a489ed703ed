// The workload `iot`: loads the fleet, then times and checks the twelve queries.
import { Timings } from './checked-query.mjs';
import { generateFleet, statementsOf } from './iot-fleet.mjs';
import { iotQueries, PLACES } from './iot-queries.mjs';

export const description = 'the twelve IoT queries of TSBS';

export async function run(servers, { scale, turns, print, showProgress }) {
  const trucks = generateFleet(scale);
  for (const server of servers) {
    showProgress(`iot: loading ${server.name}`);
    await server.refill(statementsOf(trucks));
  }
  for (const [name, query] of Object.entries(iotQueries)) {
    showProgress(`iot: ${name}`);
    // Queries over the whole fleet are the same for all parameters.
    const results = new Map();
    for (const place of PLACES)
      if (!results.has(query.sql(place)))
        results.set(query.sql(place), query.expected(trucks, place));
    const cases = [...results];
    const timings = servers.map((server) => new Timings(server, name));
    for (let turn = 0; turn < Math.max(turns, cases.length); turn++)
      for (const timing of timings) await timing.run(...cases[turn % cases.length]);
    print(
      name,
      timings.map(({ cell }) => cell),
    );
  }
}
