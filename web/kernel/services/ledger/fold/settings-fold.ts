// Folds the submitter's settings (rule 10). For each field, the setting with the highest (version,
// event id) wins. A cancel is final.
import type { EventId, GroupId } from '../../../../lib/ids.ts';
import type { AuditState, EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import { type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { Layer } from '../../../../protocol/jobs/syscall-layer-types.ts';

export type SettingBody = Extract<EventBody, { kind: 'setting' }>;

interface Stamped<T> {
  readonly version: number;
  readonly id: EventId | '';
  readonly value: T;
}

export class SettingsFold {
  #paused: Stamped<boolean> = { version: 0, id: '', value: false };
  #priority: Stamped<number>;
  #home: Stamped<GroupId>;
  #layers: Stamped<readonly Layer[] | undefined>;
  #audit: Stamped<AuditState> = { version: 0, id: '', value: { failedSamples: 0, excluded: [] } };
  #cancelled = false;
  #version = 0;
  #round = 0;

  constructor(manifest: JobManifest) {
    const { priority, home } = manifest;
    this.#priority = { version: 0, id: '', value: priority };
    this.#home = { version: 0, id: '', value: home };
    this.#layers = { version: 0, id: '', value: manifest.layers };
  }

  add(id: EventId, setting: SettingBody): void {
    const { version, paused, priority, home, layers, audit, cancelled, round } = setting;
    if (paused !== undefined)
      this.#paused = lastWriterWins(this.#paused, { version, id, value: paused });
    if (priority !== undefined)
      this.#priority = lastWriterWins(this.#priority, { version, id, value: priority });
    if (home !== undefined) this.#home = lastWriterWins(this.#home, { version, id, value: home });
    if (layers !== undefined)
      this.#layers = lastWriterWins(this.#layers, { version, id, value: layers });
    if (audit !== undefined)
      this.#audit = lastWriterWins(this.#audit, { version, id, value: audit });
    if (cancelled === true) this.#cancelled = true;
    this.#version = Math.max(this.#version, version);
    this.#round = Math.max(this.#round, round?.round ?? 0);
  }

  get paused(): boolean {
    return this.#paused.value;
  }

  get priority(): number {
    return this.#priority.value;
  }

  /** The group that is responsible for running the job. */
  get home(): GroupId {
    return this.#home.value;
  }

  /** Undefined for a job that cannot have any. */
  get layers(): readonly Layer[] | undefined {
    return this.#layers.value;
  }

  get audit(): AuditState {
    return this.#audit.value;
  }

  get cancelled(): boolean {
    return this.#cancelled;
  }

  /** The highest version so far. The next setting takes one more. */
  get version(): number {
    return this.#version;
  }

  /** The highest round opened for any item. */
  get round(): number {
    return this.#round;
  }
}

function lastWriterWins<T>(a: Stamped<T>, b: Stamped<T>): Stamped<T> {
  if (a.version !== b.version) return a.version > b.version ? a : b;
  return a.id > b.id ? a : b;
}
