// Real nodes, as `demo --keep` leaves them, and the command line.
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** Each test file has its own folder, so that the files can run concurrently. */
export const OUT = join(ROOT, 'target/console', basename(process.argv[1], '.test.js'));
export const WORK = join(OUT, 'cluster');
export const PATIENCE_MS = Number(process.env.PATIENCE_MS ?? 60_000);

export const program = (name) => join(process.env.REGISTRY_PROGRAMS, name);
export const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^REGISTRY_(ENDPOINTS|IDENTITY|CA|CERT|KEY|CLUSTER_ID)$/.test(name))),
  REGISTRYCTL_CONFIG: join(OUT, 'contexts.toml'),
  XDG_STATE_HOME: join(OUT, 'state'),
  LC_ALL: 'C.UTF-8',
};
export const run = (name, args) => promisify(execFile)(name, args, { env, cwd: WORK, maxBuffer: 1 << 28 });

/** What `first-hour.env` says: a free day, a price, a seller, a buyer, their banks. */
export const market = {};

/** Replaces the running nodes, if there are any, with a new demo under the newest rules. */
async function start(flags) {
  mkdirSync(WORK, { recursive: true });
  await stop();
  for (const old of ['contexts.toml', 'state', 'drills']) rmSync(join(OUT, old), { recursive: true, force: true });
  await run(program('demo'), ['--keep', '--free-ports', '--skip', 'years', '--work-dir', WORK, ...flags]);
  for (const [, name, value] of readFileSync(join(WORK, 'first-hour.env'), 'utf8').matchAll(/\b([A-Z_]+)=([\d.-]+)/g)) market[name] = value;
}

export const startSixNodes = (historyDays) => start(['--firms', '400', '--history-days', String(historyDays)]);
export const startOneNode = (...flags) => start(['--single-node', '--firms', '400', '--history-days', '0', ...flags]);
export const stop = () => run(program('demo'), ['stop', '--work-dir', WORK]);

/** A command of words without blanks, and then further arguments as they are. */
export async function ctl(who, line, ...more) {
  const { stdout } = await run(program('registryctl'), ['--as', who, '--output', 'json', ...line.split(' '), ...more]);
  return JSON.parse(stdout);
}

export const officer = (line, ...more) => ctl('registry-officer-1', line, ...more);
export const exchange = (line, ...more) => ctl('exchange-sh', line, ...more);
export const approve = (who, { proposal_id: id, content_sha256: hash }) => ctl(who, `control approve --proposal ${id} --sha256 ${hash}`);
export const byTwo = async (line, ...more) => approve('registry-officer-2', await officer(line, ...more));
export const issue = (role, name) => officer(`pki issue --dir pki --role ${role} --name ${name}`);

export async function until(what, look) {
  const end = Date.now() + PATIENCE_MS;
  for (;;) {
    const found = await look();
    if (found) return found;
    if (Date.now() > end) throw new Error(`waited in vain for ${what}`);
    await pause(25);
  }
}

export const serving = () => until('all nodes to serve', () => ctl('operator-1', 'cluster status').then((of) => of.answering_nodes === 6 && of, () => false));

const pidFile = (node) => join(WORK, 'pids', `${node}.pid`);
/** A process can hold its ports until its last thread has ended, which is after it has lost its command line. */
const hasEnded = (pid) => {
  try {
    return /^State:\tZ.*^Threads:\t1$/ms.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return true;
  }
};

export const WUHAN = ['wh-1', 'wh-2', 'wh-3'];

export async function kill(nodes) {
  const pids = nodes.map((node) => Number(readFileSync(pidFile(node), 'utf8')));
  pids.forEach((pid) => process.kill(pid, 'SIGKILL'));
  await until('the nodes to end', () => pids.every(hasEnded));
}

export function revive(nodes, ...flags) {
  for (const node of nodes) {
    const log = openSync(join(WORK, 'logs', `${node}.log`), 'a');
    const path = process.env.REGISTRY_NODE_BIN ?? program('registry-node');
    const child = spawn(path, ['--config', `${node}.toml`, ...flags], { cwd: WORK, env, detached: true, stdio: ['ignore', log, log] });
    writeFileSync(pidFile(node), `${child.pid}\n`);
    child.unref();
  }
}

/** Restarts a single node with its clock so far ahead, and waits until the ledger has that time. */
export async function setClockAhead(ms) {
  await kill(['sh-1']);
  revive(['sh-1'], `--clock-offset-ms=${ms}`);
  await until('the node to serve', () => ctl('operator-1', 'cluster status').catch(() => false));
}
