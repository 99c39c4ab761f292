// The public types of usage statements and findings.

export interface UsageOptions {
  /** The id of one job or app. Default: all. */
  readonly of?: string | undefined;
  /**
   * What to group the rows by. Default: by donor with `of`, otherwise 'job', which includes apps.
   */
  readonly by?: 'job' | 'donor' | 'submitter' | 'team' | 'month' | undefined;
  /** Only this month, in UTC: '2026-03'. */
  readonly month?: string | undefined;
  /** Only what this identity contributed. */
  readonly donor?: string | undefined;
  /** Only what this identity's jobs and calls consumed. */
  readonly submitter?: string | undefined;
  /** For `by: 'team'`, the teams' links. A team's members can be identified only with its link. */
  readonly teams?: readonly string[] | undefined;
  /** With `of`: also list the job's files. This reads its results. */
  readonly files?: boolean | undefined;
}

/** Null is "not measured". */
export interface Amounts {
  /** Items of jobs, and calls to apps. */
  readonly calls: number | null;
  readonly cpuMs: number | null;
  /** Memory over time: 1 MiB held for a second is 1 000. */
  readonly memoryMiBMs: number | null;
  readonly memoryPeakBytes: number | null;
  /** Bytes sent to the donor, and returned by it. */
  readonly inputBytes: number | null;
  readonly outputBytes: number | null;
  /** Through files, pipes and standard streams. */
  readonly readBytes: number | null;
  readonly writtenBytes: number | null;
  readonly filesOpened: number | null;
  readonly systemCalls: number | null;
  readonly processes: number | null;
  /** The peak number of concurrent users of one job or app. */
  readonly users: number | null;
  /** How many of `calls` have only their time counted. */
  readonly unmetered: number | null;
  /** In `rates.unit`, of what was measured. Null without rates. */
  readonly cost: number | null;
  /** Only if the operator has changed the unit: the further costs in earlier units. */
  readonly otherCosts?: Readonly<Record<string, number>>;
}

export interface UsageRow extends Amounts {
  /**
   * The id of the job, app or identity; the month; or the team's index in `teams`, and '' for
   * everybody else.
   */
  readonly id: string;
  readonly name: string;
  /** The name that a donor or submitter has chosen, if this peer has learned it. */
  readonly displayName?: string;
  /** Only with `by: 'job'`. */
  readonly kind?: 'job' | 'app';
  /** Only with `by: 'job'`: when it was submitted, in ms since 1970. Old statements lack it. */
  readonly createdAt?: number;
}

export interface Usage {
  readonly by: NonNullable<UsageOptions['by']>;
  readonly rows: readonly UsageRow[];
  readonly total: Amounts;
  /** Only with the option `files`. */
  readonly files?: readonly {
    readonly path: string;
    readonly opened: number;
    readonly readBytes: number;
    readonly writtenBytes: number;
  }[];
  /** The latest prices that apply to the rows. Without rows, the site's current ones. */
  readonly rates: Readonly<
    { unit: string } & Record<
      'cpuHour' | 'memoryGiBHour' | 'transferGiB' | 'fileGiB' | 'thousandCalls',
      number
    >
  > | null;
  /** Other prices that apply, the oldest first. `until` is in ms since 1970. */
  readonly earlierRates?: readonly (NonNullable<Usage['rates']> & { readonly until: number })[];
  /** Jobs that went before their submitter signed a statement. Their figures are a peer's word. */
  readonly unconfirmed?: readonly string[];
  /** Your jobs that had not ended when they were last seen, and that no peer online has. */
  readonly outdated?: readonly string[];
  /** False if some measurements could not be fetched. A later call may get them. */
  readonly complete: boolean;
}

/** An anomaly among a job's items or an app's calls. */
export interface Finding {
  /** "14 items with quiet-otter take nine times as long as elsewhere." */
  readonly sentence: string;
  /**
   * The donor's identity. Null if several donors show the anomaly, which points to the program or
   * its input.
   */
  readonly donor: string | null;
  /** 'failures' is only for apps. `items` then counts the calls that failed. */
  readonly measure: 'time' | 'calls' | 'memory' | 'output' | 'failures';
  readonly than: 'elsewhere' | 'before';
  /** The ratio to the baseline; below 1 for a decrease. */
  readonly factor: number;
  readonly items: number;
  /** The items are among [first, end). */
  readonly range: readonly [number, number];
  readonly ongoing: boolean;
  /** The finding concerns an item that has no result yet. */
  readonly running?: true | undefined;
  /** The period of a recurring pattern that was removed before comparing, if one was found. */
  readonly periodMs?: number | undefined;
}
