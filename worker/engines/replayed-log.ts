// The log of an item that may start again. Each attempt repeats the lines of the one before.

type Log = (line: string) => void;

export class ReplayedLog {
  #written = 0;

  constructor(private readonly log: Log) {}

  /** A log that skips as many lines as earlier attempts have written. */
  nextAttempt(): Log {
    let lines = 0;
    return (line) => {
      if (++lines <= this.#written) return;
      this.#written = lines;
      this.log(line);
    };
  }
}
