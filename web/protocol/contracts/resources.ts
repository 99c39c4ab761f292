// Contract of the resources service: how much of the machine this tab may use now, and what limits
// it.
import * as v from 'valibot';
import { isHex32, isHex64 } from '../../lib/ids.ts';
import { contract, operation } from '../contract.ts';
import { donorStates } from '../donors/offer.ts';
import { reasonCodes } from '../donors/idle-reasons.ts';
import {
  amount,
  empty,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  positive,
  text,
} from '../schemas.ts';

export const neverMax = 512;
export const followMax = 256;
const minutesOfDay = 1_440;
const minute = v.pipe(natural, v.maxValue(minutesOfDay));

/** The id of a submitter, a job or a group. */
const neverSchema = v.custom<string>(
  (input) => typeof input === 'string' && (isHex64(input) || isHex32(input)),
  'not an id',
);

/**
 * Hours of the week in which computing is allowed, in local time. If `until` is before `from`, they
 * run past midnight; if both are equal, it is the whole day.
 */
const hoursSchema = v.strictObject({
  /** 0 is Sunday. It is the day on which the hours begin. */
  days: v.pipe(listOf(v.pipe(natural, v.maxValue(6)), 7), v.minLength(1)),
  from: minute,
  until: minute,
});
export type Hours = v.InferOutput<typeof hoursSchema>;

export const limitsSchema = v.strictObject({
  /** While the machine is idle. */
  cores: positive,
  /** While the machine is in use. */
  coresInUse: natural,
  /**
   * The percentage of time that a worker computes. The rest of the time it pauses, so that fans
   * stay quiet.
   */
  shareOfTime: v.pipe(natural, v.minValue(10), v.maxValue(100)),
  idleAfterSeconds: amount,
  /** For all workers together; each counts as `workerMiB`. */
  memoryMiB: natural,
  storageMiB: natural,
  uploadMiBPerDay: natural,
  downloadMiBPerDay: natural,
  onBattery: v.boolean(),
  onMetered: v.boolean(),
  /** 'working': the tab is dormant while there is no work, so that the machine can sleep. */
  keepAwake: v.picklist(['always', 'working']),
  /**
   * 'ignore': computes even while the machine is in use, and alongside other programs that need the
   * processor.
   */
  whenBusy: v.picklist(['yield', 'ignore']),
  /** Empty: at any time. */
  schedule: listOf(hoursSchema, 16),
  /**
   * Whose jobs are run: everyone's, or only those of users in `follow`. The user's own jobs always
   * run.
   */
  jobs: v.picklist(['all', 'followed']),
  /** The users that this donor follows. Each has their own share of the machine. */
  follow: listOf(identityIdSchema, followMax),
  /** Submitters and jobs that are never run here, and groups whose jobs are not. */
  never: listOf(neverSchema, neverMax),
});
export type Limits = v.InferOutput<typeof limitsSchema>;

export const pauseMsMax = 7 * 24 * 3_600_000;

/** How much memory a worker is assumed to take. */
export const workerMiB = 128;

const reasonSchema = v.strictObject({
  code: v.picklist(['', ...reasonCodes]),
  sentence: text(300),
});
export type Reason = v.InferOutput<typeof reasonSchema>;

/** The machine's sensor values; null if the browser does not report one. */
const machineSignalsSchema = v.strictObject({
  battery: v.nullable(v.strictObject({ charging: v.boolean(), /** 0 to 1. */ level: amount })),
  /** Of the whole machine, our own work included. */
  pressure: v.nullable(v.picklist(['nominal', 'fair', 'serious', 'critical'])),
  /** Data saver, a mobile network, or one that the user has marked as metered. */
  metered: v.nullable(v.boolean()),
  /** 'active': the machine was used within the last minute, in any program. */
  person: v.nullable(v.picklist(['active', 'away'])),
  /** How much of the memory that the browser gives this page is used, 0 to 1. */
  heapShare: v.nullable(amount),
  /** The browser has frozen the page, or is about to. */
  frozen: v.boolean(),
});
export type MachineSignals = v.InferOutput<typeof machineSignalsSchema>;

const resourceStateSchema = v.strictObject({
  donating: v.boolean(),
  /** Null until the user has given or refused consent. */
  consent: v.nullable(v.boolean()),
  /**
   * off: not donating. in use: there was input just now. cooling: waiting for the idle delay. idle:
   * workers may run. constrained: the machine is idle, but something else blocks all work. stopped:
   * no new work is started (finishing, or frozen).
   */
  state: v.picklist(donorStates),
  /** The first of `reasons`; '' while work may run up to the limits. */
  reason: reasonSchema,
  /** Everything that currently limits work, the strongest first. */
  reasons: listOf(reasonSchema, 32),
  workersAllowed: natural,
  /** Set while the processor is contended: workers beyond this number wait, but lose nothing. */
  softLimit: v.optional(natural),
  /** No new part is started; those that are running may end. */
  finishing: v.boolean(),
  coresOfMachine: positive,
  /**
   * The time since the last input, and until workers may run (0 if they may now, null if unknown).
   */
  quietMs: amount,
  resumesInMs: v.nullable(amount),
  limits: limitsSchema,
  /**
   * One of the user's own jobs, to be computed here even while the machine is busy. `alone`: the
   * machine is busy now, or its user does not donate, so nothing else may run.
   */
  anyway: v.nullable(v.strictObject({ job: jobIdSchema, alone: v.boolean() })),
  /** In the machine's local time. */
  today: v.strictObject({ uploadMiB: amount, downloadMiB: amount }),
  /**
   * How much of the processor others have recently taken from our workers, 0 to 1; null while
   * nothing is measured.
   */
  takenByOthers: v.nullable(amount),
  signals: machineSignalsSchema,
});
export type ResourceState = v.InferOutput<typeof resourceStateSchema>;

/** `claimed` also counts parts that wait or fetch their input, but not paused ones. */
const workerCountsSchema = v.strictObject({
  claimed: natural,
  running: natural,
  stopping: natural,
  /** Among the running: those that load their code, and those that wait because of `softLimit`. */
  starting: v.optional(natural),
  suspended: v.optional(natural),
});
export type WorkerCounts = v.InferOutput<typeof workerCountsSchema>;

export const resourcesContract = contract({
  name: 'resources',
  operations: {
    getState: operation('state/get', 'local', empty, resourceStateSchema),

    setLimits: operation('limits/update', 'local', v.partial(limitsSchema), resourceStateSchema),

    /** Pauses all work for this long; 0 ends the pause. Persisted in the store. */
    pause: operation(
      'pause/replace',
      'local',
      v.strictObject({ ms: v.pipe(amount, v.maxValue(pauseMsMax)) }),
      resourceStateSchema,
    ),

    /**
     * Computes the user's own job even while the machine is in use, and without consent to donate,
     * until it has ended or this is set to null. Persisted in the store.
     */
    forceJob: operation(
      'anyway/replace',
      'local',
      v.strictObject({ job: v.nullable(jobIdSchema) }),
      resourceStateSchema,
    ),

    /** From the services that use the machine. Each sends only its own fields. */
    reportActivity: operation(
      'activity/update',
      'local',
      v.partial(
        v.strictObject({
          workers: workerCountsSchema,
          itemsPerSecond: amount,
          storedBytes: natural,
          evictableBytes: natural,
        }),
      ),
      empty,
    ),

    /** Measures the disk now, and not only at the next poll. */
    measureDisk: operation('disk/update', 'local', empty, empty),

    /** From the executor: how much time a worker has lost to other programs. */
    reportContention: operation(
      'probes/insert',
      'local',
      v.strictObject({ ranMs: amount, lostMs: amount, gaps: natural }),
      empty,
    ),

    /**
     * Starts or stops donating. Persisted in the store. `finish`: stops once the running parts
     * have ended.
     */
    setConsent: operation(
      'consent/replace',
      'local',
      v.strictObject({ donating: v.boolean(), finish: v.optional(v.boolean()) }),
      resourceStateSchema,
    ),
  },
  publishes: {
    /**
     * Published immediately on every change, because the executor stops its workers in response.
     */
    state: resourceStateSchema,
  },
});
