// The CPU time of this process and its descendants, sampled from Linux's /proc. Waiting for a child
// does not give it: Chromium leaves processes behind, and their time never reaches an ancestor.
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/**
 * @typedef {{ pid: number, parent: number, ownMs: number, reapedMs: number }} Stat `reapedMs` is
 * the time of the children that it has waited for.
 * @typedef {{ stat: Stat, children: Member[], isOrphan: boolean, hasEnded: boolean }} Member
 */

export const canMeasureCpu = process.platform === 'linux' && existsSync('/proc/thread-self/stat');
const msPerTick = 10;

/** @param {number} pid @param {string} folder @returns {Stat | undefined} */
function readStat(pid, folder = `/proc/${pid}`) {
  try {
    const text = readFileSync(`${folder}/stat`, 'latin1');
    // The name may contain spaces and parentheses. proc(5) numbers the field after it 3.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const field = (/** @type {number} */ number) => Number(fields[number - 3]);
    return {
      pid,
      parent: field(4),
      ownMs: (field(14) + field(15)) * msPerTick,
      reapedMs: (field(16) + field(17)) * msPerTick,
    };
  } catch {
    return undefined; // It has ended.
  }
}

/** Undefined once the thread has ended. @param {number} id */
export const threadCpuMs = (id) => readStat(id, `/proc/${id}/task/${id}`)?.ownMs;

/** Reads this process and all newer ones: the others cannot be its descendants. */
function processReader() {
  const list = () => readdirSync('/proc').map(Number).filter(Number.isInteger);
  const older = new Set(list().filter((pid) => pid !== process.pid));
  return () => list().flatMap((pid) => (older.has(pid) ? [] : (readStat(pid) ?? [])));
}

/** @param {Member} member @returns {number} */
function totalMs({ stat, children }) {
  let [separateMs, endedMs] = [0, 0];
  for (const child of children)
    if (child.hasEnded && !child.isOrphan) endedMs += totalMs(child);
    else separateMs += totalMs(child);
  // Both are lower bounds: samples miss a child's last moments, and not every child is waited for.
  return stat.ownMs + separateMs + Math.max(stat.reapedMs, endedMs);
}

export class ProcessTree {
  /** The running members. @type {Map<number, Member>} */
  #byPid = new Map();
  #root;
  #read;
  #reapedBeforeMs;

  constructor(root = process.pid, read = processReader()) {
    this.#root = root;
    this.#read = read;
    const stat = /** @type {Stat} */ (read().find(({ pid }) => pid === root));
    this.#reapedBeforeMs = stat.reapedMs;
    this.#add({ ...stat, reapedMs: 0 });
  }

  sample() {
    const stats = new Map(this.#read().map((stat) => [stat.pid, stat]));
    // Also visits the members that it adds.
    for (const [pid, member] of this.#byPid) {
      const stat = stats.get(pid);
      if (stat === undefined) {
        member.hasEnded = true;
        this.#byPid.delete(pid);
        continue;
      }
      member.isOrphan ||= pid !== this.#root && stat.parent !== member.stat.parent;
      member.stat =
        pid === this.#root ? { ...stat, reapedMs: stat.reapedMs - this.#reapedBeforeMs } : stat;
      for (const child of stats.values())
        if (child.parent === pid && !this.#byPid.has(child.pid))
          member.children.push(this.#add(child));
    }
  }

  /** The time of a running member and its descendants, as of the last sample. */
  cpuMs(pid = this.#root) {
    const member = this.#byPid.get(pid);
    return member && totalMs(member);
  }

  /** @param {Stat} stat */
  #add(stat) {
    /** @type {Member} */
    const member = { stat, children: [], isOrphan: false, hasEnded: false };
    this.#byPid.set(stat.pid, member);
    return member;
  }
}
