// The requests of Prometheus' remote write for a fleet of exporters.
import { PbfWriter } from 'pbf';
import { compressSync } from 'snappy';

const METRICS = 250;
const DEVICES = 2;
export const SERIES_PER_HOST = METRICS * DEVICES;
const HOSTS_PER_REQUEST = 4;
const INTERVAL_MS = 15_000;
export const HEADERS = { 'content-encoding': 'snappy', 'content-type': 'application/x-protobuf' };

const nameOf = (metric) => `node_part${Math.floor(metric / 10)}_counter${metric % 10}_total`;

/** In the order of their names, as Prometheus sends them. */
function labelsOf(host, series) {
  return {
    __name__: nameOf(Math.floor(series / DEVICES)),
    device: `dev${series % DEVICES}`,
    instance: `host-${host}.example.test:9100`,
    job: 'node-exporter',
    namespace: `team-${host % 12}`,
    pod: `exporter-${host}`,
    region: `region-${host % 4}`,
  };
}

/** Two thirds of the series are counters that rise a little unevenly, and the others are constant. */
const valueOf = (host, series, scrape) =>
  series % 3 === 0 ? host % 9 : scrape * (series + 1) + ((host + scrape * scrape) % 5);

function writeLabel([name, value], writer) {
  writer.writeStringField(1, name);
  writer.writeStringField(2, value);
}

function writeSample({ value, ms }, writer) {
  writer.writeDoubleField(1, value);
  writer.writeVarintField(2, ms);
}

function writeSeries({ labels, sample }, writer) {
  writer.realloc(labels.length);
  writer.buf.set(labels, writer.pos);
  writer.pos += labels.length;
  writer.writeMessage(2, writeSample, sample);
}

/** Encodes the labels of a series, which must be in the order of their names. */
export function encodedLabels(labels) {
  const writer = new PbfWriter();
  for (const label of Object.entries(labels)) writer.writeMessage(1, writeLabel, label);
  return writer.finish();
}

/** The body of a request. Each series has `encodedLabels`, and a sample of `value` and `ms`. */
export function requestBody(allSeries) {
  const writer = new PbfWriter();
  for (const series of allSeries) writer.writeMessage(1, writeSeries, series);
  // The library's result keeps a buffer of the uncompressed size.
  return Buffer.from(compressSync(writer.finish()));
}

/** All requests are compressed in advance, so that the sender takes little of the machine. */
export class Scrapes {
  lastMetric = nameOf(METRICS - 1);

  constructor(hosts, scrapes) {
    this.series = hosts * SERIES_PER_HOST;
    this.samplesPerMetric = hosts * DEVICES * scrapes;
    /** By scrape. */
    this.bodies = Array.from({ length: scrapes }, () => []);
    this.firstMs = Date.now() - scrapes * INTERVAL_MS;
    for (let first = 0; first < hosts; first += HOSTS_PER_REQUEST)
      this.#addRequests(first, Math.min(hosts, first + HOSTS_PER_REQUEST));
  }

  #addRequests(firstHost, endHost) {
    const all = [];
    for (let host = firstHost; host < endHost; host++)
      for (let series = 0; series < SERIES_PER_HOST; series++)
        all.push({ host, series, labels: encodedLabels(labelsOf(host, series)) });
    for (const [scrape, bodies] of this.bodies.entries()) {
      const ms = this.firstMs + scrape * INTERVAL_MS;
      const scraped = all.map(({ host, series, labels }) => ({
        labels,
        sample: { value: valueOf(host, series, scrape), ms },
      }));
      bodies.push(requestBody(scraped));
    }
  }
}
