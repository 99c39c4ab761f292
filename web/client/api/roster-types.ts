// The public types of the roster, which lists the machines of the whole network.
import type { PeerState } from '../../protocol/donors/peer-state.ts';

/** A browser profile with all its tabs, a store node, or a running script. */
export interface MachineInfo {
  readonly identity: string;
  /** The id of the tab that donates, or else of the machine's first tab. */
  readonly peer: string;
  readonly tabs: number;
  readonly group: string;
  readonly self: boolean;
  /** A generated name of two words, derived from the identity. */
  readonly name: string;
  /** The name that its user has chosen. Anybody can choose any name. */
  readonly displayName: string | null;
  /**
   * What kind of peer the machine is. A program is a script, a command or an embedding page. An
   * unknown machine counts as a browser.
   */
  readonly kind: 'browser' | 'program' | 'store';
  /** The kind of browser, such as 'Firefox'. It is null for a script or a store node. */
  readonly browser: string | null;
  readonly state: PeerState;
  /** Explains the state in a sentence. */
  readonly reason: string;
  /** A dormant donor has closed its links, and wakes when there is work. */
  readonly isDormant: boolean;
  readonly isDonor: boolean;
  /** Whether the machine takes no Python or compiled programs, as Safari may. */
  readonly runsOnlyJavaScript: boolean;
  /** `cores` counts the cores that may compute now, and `busy` those of them that do. */
  readonly cores: number;
  readonly busy: number;
  /**
   * The number of items that the machine has computed without error since its tab was opened. It is
   * null if the machine has not reported it.
   */
  readonly items: number | null;
  /** The mean time of the machine's latest items. */
  readonly itemMs: number | null;
  /**
   * The machine's speed on its latest job, relative to the median machine. It is null until this
   * machine and another have done enough items.
   */
  readonly speed: number | null;
  /**
   * Whether the machine's speed is 0.5 or less, on a job that it is still computing. Before its
   * eighth item, the limit is 0.4.
   */
  readonly isSlow: boolean;
}

export interface RosterFigures {
  readonly donors: number;
  readonly cores: number;
  readonly busy: number;
  /** The number of queued and running jobs. */
  readonly jobs: number;
}

export interface Roster {
  readonly totals: RosterFigures & { readonly machines: number; readonly groups: number };
  readonly groups: readonly (RosterFigures & {
    readonly group: string;
    readonly name: string;
    readonly tabs: number;
    /** Whether the group holds dormant donors, which have no links with each other. */
    readonly isDormant: boolean;
    /** Whether the group's machines are in `machines`. */
    readonly isListed: boolean;
  })[];
  /** The listed machines, of which this one comes first. */
  readonly machines: readonly MachineInfo[];
  /**
   * How much of the network is listed. 'whole': every machine is listed. 'groups': the network has
   * over 400 tabs, so only this group and the requested one are. 'offline': without the server,
   * only this group is known.
   */
  readonly extent: 'whole' | 'groups' | 'offline';
}
