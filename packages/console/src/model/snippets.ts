/** Ready-to-copy client examples for this host. Pure. */

/** Returns the snippets, keyed by tool name. */
export function snippetsFor(origin: string, user: string): Readonly<Record<string, string>> {
  const host = new URL(origin);
  return {
    curl: `curl -u ${user} -d 'rooms,room=hall celsius=20.5' '${origin}/write?db=demo'
curl -u ${user} -d 'select * from demo.rooms' ${origin}/rest/sql`,
    Telegraf: `[[outputs.influxdb]]
  urls = ["${origin}"]
  database = "telegraf"
  username = "${user}"
  password = "…"`,
    Grafana: `# a data source of the type InfluxDB, query language InfluxQL
URL:       ${origin}
Database:  telegraf
User:      ${user}`,
    Python: `import base64, json, urllib.request

def sql(text):
    user = base64.b64encode(b'${user}:…').decode()
    request = urllib.request.Request('${origin}/rest/sql', text.encode(), {'Authorization': 'Basic ' + user})
    answer = json.load(urllib.request.urlopen(request))
    return answer['data']

print(sql('show databases'))`,
    Java: `// taos-jdbcdriver 2.0.x
Connection connection = DriverManager.getConnection(
    "jdbc:TAOS-RS://${host.host}/demo?user=${user}&password=…");`,
    'Node.js': `import { connect } from 'tdnode';

const db = await connect('${origin}', { user: '${user}', password: '…', dialect: 3 });
console.log(await db.query('show databases'));
await db.close();`,
  };
}
