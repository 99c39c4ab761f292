// The public types of the roster, which lists the machines of the whole network.
import type { PeerState } from '../../kernel/protocol/donors/peer-state.ts';

/** A browser profile with all its tabs, a store node, or a running script. */
export interface MachineInfo {
  readonly identity: string;
  /** The tab that donates, or else the first one. */
  readonly peer: string;
  readonly tabs: number;
  readonly group: string;
  readonly self: boolean;
  /** Two words derived from the identity. */
  readonly name: string;
  /** The name that its user has chosen. Anybody can choose any name. */
  readonly displayName: string | null;
  /** Such as 'Firefox'. Null for a script or a store node. */
  readonly browser: string | null;
  readonly state: PeerState;
  /** Explains the state in a sentence. */
  readonly reason: string;
  /** A dormant donor has closed its links, and wakes when there is work. */
  readonly isDormant: boolean;
  readonly isDonor: boolean;
  /** The cores that may compute now, and those of them that do. */
  readonly cores: number;
  readonly busy: number;
  /** The items that it has computed since its tab was opened. */
  readonly items: number;
  /** The mean time of its latest items. */
  readonly itemMs: number | null;
  /** Relative to the median machine on its latest job. Null until it and another have done eight items. */
  readonly speed: number | null;
  /** Whether its speed is 0.5 or less, on a job that it is still computing. */
  readonly isSlow: boolean;
}

export interface RosterFigures {
  readonly donors: number;
  readonly cores: number;
  readonly busy: number;
  /** The queued and running jobs. */
  readonly jobs: number;
}

export interface Roster {
  readonly totals: RosterFigures & { readonly machines: number; readonly groups: number };
  readonly groups: readonly (RosterFigures & {
    readonly group: string;
    readonly name: string;
    readonly tabs: number;
    /** It holds dormant donors, and does not count in the total of groups. */
    readonly isDormant: boolean;
    /** Whether its machines are in `machines`. */
    readonly isListed: boolean;
  })[];
  /** This machine comes first. */
  readonly machines: readonly MachineInfo[];
  /**
   * 'whole': every machine is listed. 'groups': the network has over 400 tabs, so only this group
   * and the requested one are. 'offline': without the server, only this group is known.
   */
  readonly extent: 'whole' | 'groups' | 'offline';
}
