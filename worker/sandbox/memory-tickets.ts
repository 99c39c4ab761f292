// Blocks a Worker until its relay lets it go on. Code allocates synchronously, so it cannot await a
// message, and shared memory needs cross-origin isolation. But a Worker can poll whether a blob URL
// still loads: it waits on such a ticket until the relay revokes it.
import type { TicketsMessage } from '../../web/protocol/sandbox/frame-messages.ts';

/** Enough to grow to 4 GiB in small steps without ever yielding to receive more. */
const ticketsAhead = 30;
const pollMsMax = 40;

/** The relay's side. */
export class TicketIssuer {
  readonly #emptyScript = new Blob([], { type: 'text/javascript' });
  readonly #control = URL.createObjectURL(this.#emptyScript);
  readonly #issued: string[] = [];

  constructor(private readonly send: (message: TicketsMessage) => void) {
    this.#issue(ticketsAhead);
  }

  /** Unblocks the Worker. */
  revokeNext(): void {
    URL.revokeObjectURL(this.#issued.shift()!);
    this.#issue(1);
  }

  #issue(length: number): void {
    const tickets = Array.from({ length }, () => URL.createObjectURL(this.#emptyScript));
    this.#issued.push(...tickets);
    this.send({ t: 'tickets', tickets, control: this.#control });
  }
}

/** The Worker's side. It calls no built-in that untrusted code could have replaced. */
export class TicketHolder {
  readonly #tickets = Object.create(null) as Record<number, string>;
  #control = '';
  #received = 0;
  #used = 0;

  constructor(
    private readonly isValid: (url: string) => boolean,
    private readonly sleep: (ms: number) => void,
  ) {}

  get canWait(): boolean {
    return this.#used < this.#received;
  }

  receive({ tickets, control }: TicketsMessage): void {
    this.#control = control;
    for (let i = 0; i < tickets.length; i++) this.#tickets[this.#received++] = tickets[i]!;
  }

  wait(meanwhile: () => void): void {
    const ticket = this.#tickets[this.#used++]!;
    for (let ms = 1; this.isValid(ticket); ms += ms < pollMsMax ? 1 : 0) {
      this.sleep(ms);
      meanwhile();
    }
    // Removing the frame revokes all its URLs, and the Worker may outlive it by seconds.
    while (!this.isValid(this.#control)) this.sleep(10 * pollMsMax);
  }
}
