// Counters and gauges, written as Prometheus text.

type Labels = Readonly<Record<string, string>>;

/** Why a connection, a socket, a frame or a join was refused. Used as the label of one counter. */
export type RefusalReason =
  | 'sockets-total'
  | 'sockets-address'
  | 'connections-address'
  | 'origin'
  | 'path'
  | 'no-upgrade'
  | 'handshake'
  | 'requests'
  | 'frames'
  | 'bytes'
  | 'binary'
  | 'frame-size'
  | 'malformed'
  | 'unsent'
  | 'half-open'
  | 'version'
  | 'forged'
  | 'taken'
  | 'overloaded'
  | 'too-late'
  | 'private'
  | 'absent'
  | 'tracker-keys'
  | 'reports'
  | 'stun';

const counters = {
  lull_frames_total: 'WebSocket frames, by endpoint and direction.',
  lull_bytes_total: 'Bytes of WebSocket frames, by endpoint and direction.',
  lull_joins_total: 'Accepted joins.',
  lull_merges_total: 'Groups that were merged into another.',
  lull_splits_total: 'Groups that were split.',
  lull_tracker_requests_total: 'Requests to the tracker, by type.',
  lull_refusals_total: 'Refused requests and terminated sockets, by reason.',
  lull_reports_total: 'Donor reports saved.',
  lull_broker_losses_total: 'Lost connections to the broker.',
  lull_stun_answers_total: 'STUN responses sent.',
  lull_relay_bytes_total: 'Bytes that the relay has accepted.',
  lull_relay_delayed_bytes_total: 'Relayed bytes that had to wait for quota.',
  lull_relay_drops_total: 'Frames that the relay has dropped, by reason.',
  lull_http_requests_total: 'HTTP requests, by status.',
} as const;
export type CounterName = keyof typeof counters;

export class ServerMetrics {
  readonly #counts = new Map<CounterName, Map<string, number>>();

  /**
   * Label values come from the program, never from outside, so there can only be a limited number
   * of them.
   */
  count(name: CounterName, labels: Labels = {}, by = 1): void {
    let series = this.#counts.get(name);
    if (series === undefined) this.#counts.set(name, (series = new Map()));
    const key = labelText(labels);
    series.set(key, (series.get(key) ?? 0) + by);
  }

  refused(reason: RefusalReason): void {
    this.count('lull_refusals_total', { reason });
  }

  /** Zero if the counter was never incremented. */
  counted(name: CounterName, labels: Labels = {}): number {
    return this.#counts.get(name)?.get(labelText(labels)) ?? 0;
  }

  /**
   * @param gauges the current values as [name, help, labels, value]; entries with the same name
   * must be next to each other
   */
  text(
    gauges: readonly (readonly [name: string, help: string, labels: Labels, value: number])[],
  ): string {
    const lines: string[] = [];
    for (const [name, help] of Object.entries(counters)) {
      lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} counter`);
      for (const [labels, value] of this.#counts.get(name as CounterName) ?? [])
        lines.push(`${name}${labels} ${value}`);
    }
    let last = '';
    for (const [name, help, labels, value] of gauges) {
      if (name !== last) lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} gauge`);
      last = name;
      lines.push(`${name}${labelText(labels)} ${value}`);
    }
    return `${lines.join('\n')}\n`;
  }
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${value}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
