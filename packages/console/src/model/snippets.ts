/** Ready-to-copy client examples for this host. Pure. */

/** Returns the snippets, keyed by tool name. */
export function snippetsFor(origin: string, user: string): Readonly<Record<string, string>> {
  const host = new URL(origin);
  return {
    curl: `curl -u ${user} -d 'meters,site=north amps=10.3' '${origin}/write?db=power'
curl -u ${user} -d 'select * from power.meters' ${origin}/rest/sql`,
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
    return json.load(urllib.request.urlopen(request))['data']

print(sql('show databases'))`,
    Java: `// taos-jdbcdriver 2.0.x
Connection connection = DriverManager.getConnection(
    "jdbc:TAOS-RS://${host.host}/power?user=${user}&password=…");`,
    'Node.js': `const answer = await fetch('${origin}/rest/sql', {
  method: 'POST',
  headers: { authorization: \`Basic \${btoa('${user}:…')}\` },
  body: 'show databases',
});
console.log((await answer.json()).data);`,
  };
}
