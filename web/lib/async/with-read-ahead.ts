/** Prefetches one value beyond the one in use. */
export function withReadAhead<T>(source: AsyncGenerator<T, void, void>): {
  peek(): Promise<void>;
  next(): Promise<T | undefined>;
} {
  const fetch = () => {
    const pending = source.next();
    pending.catch(() => undefined);
    return pending;
  };
  let pending = fetch();
  return {
    peek: async () => void (await pending),
    next: async () => {
      const { done, value } = await pending;
      if (done === true) return undefined;
      pending = fetch();
      return value;
    },
  };
}
