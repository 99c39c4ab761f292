// Pipelines calls to an app: sends them in order without waiting for each response.

/** The limit on calls that were sent and whose responses have not been read. */
const inFlightMax = 256;

/**
 * Yields the responses in order as they arrive. Throws at the first failed call; some later calls
 * may already have been sent.
 */
export async function* pipelineCalls(
  call: (value: unknown) => Promise<unknown>,
  calls: Iterable<unknown> | AsyncIterable<unknown>,
): AsyncGenerator<unknown> {
  const responses: Promise<unknown>[] = [];
  const stream = { isRead: true, isFed: true };
  // The feeder waits only while the list is full and the reader only while it is empty, so one
  // signal serves both.
  let signal: (() => void) | undefined;
  const changed = () => new Promise<void>((resolve) => (signal = resolve));
  const feeding = (async () => {
    try {
      for await (const value of calls) {
        if (!stream.isRead) break;
        responses.push(call(value));
        responses.at(-1)!.catch(() => undefined);
        signal?.();
        if (responses.length >= inFlightMax) await changed();
      }
    } finally {
      stream.isFed = false;
      signal?.();
    }
  })();
  feeding.catch(() => undefined);
  try {
    while (stream.isFed || responses.length > 0) {
      const response = responses.shift();
      signal?.();
      if (response === undefined) await changed();
      else yield await response;
    }
    await feeding;
  } finally {
    stream.isRead = false;
    signal?.();
  }
}
