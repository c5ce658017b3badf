// A real SMTP server and a webhook gateway on loopback, and the notifier that sends to them.
import { spawn } from 'node:child_process';
import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import PostalMime from 'postal-mime';
import { SMTPServer } from 'smtp-server';
import { WORK, env, program } from './cluster.js';

/**
 * Starts both servers, and writes the notifier's configuration. While `isDown` is set, the servers record each notice
 * in `refused` and reject it.
 */
export async function postOffice(t) {
  const [folder, secret] = [mkdtempSync(join(WORK, 'notifier-')), randomBytes(24)];
  const office = { mails: [], webhooks: [], refused: [], isDown: false, contacts: join(folder, 'contacts.csv'), metrics: join(folder, 'state/notifier.prom') };
  const smtp = new SMTPServer({
    authOptional: true, disabledCommands: ['STARTTLS'], disableReverseLookup: true, closeTimeout: 100,
    async onData(stream, { envelope }, done) {
      const mail = { ...(await PostalMime.parse(await buffer(stream))), recipients: envelope.rcptTo.map(({ address }) => address) };
      (office.isDown ? office.refused : office.mails).push(mail);
      done(office.isDown ? Object.assign(new Error('try later'), { responseCode: 451 }) : null);
    },
  });
  // A killed notifier resets its connection.
  smtp.on('error', () => {});
  const gateway = createServer(async (request, response) => {
    const [body, { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature }] = [await text(request), request.headers];
    const isSigned = signature === `v1,${createHmac('sha256', secret).update(`${id}.${time}.${body}`).digest('base64')}`;
    if (!office.isDown) office.webhooks.push({ ...JSON.parse(body), isSigned });
    response.writeHead(office.isDown ? 503 : 204).end();
  });
  await Promise.all([smtp.listen(0, '127.0.0.1'), gateway.listen(0, '127.0.0.1')].map((server) => once(server, 'listening')));

  writeFileSync(join(folder, 'secret.txt'), secret.toString('base64'));
  writeFileSync(office.contacts, 'identity,email,phone,language\n');
  writeFileSync(join(folder, 'notifier.toml'), `contacts = "contacts.csv"\nstate = "state"\nsweep_seconds = 5\n
[mail]\nhost = "127.0.0.1"\nport = ${smtp.server.address().port}\nsecurity = "none"\nfrom = "notices@registry.example"\n
[webhook]\nurl = "http://127.0.0.1:${gateway.address().port}/"\nsecret_file = "secret.txt"\n`);
  const running = [];
  t.after(() => {
    running.forEach((child) => child.kill('SIGKILL'));
    smtp.close();
    gateway.close().closeAllConnections();
  });
  office.startNotifier = (...flags) => {
    running.push(spawn(program('registryctl'), ['--as', 'auditor-1', 'notify', '--config', join(folder, 'notifier.toml'), ...flags], { cwd: WORK, env, stdio: 'ignore' }));
    return running.at(-1);
  };
  return office;
}
