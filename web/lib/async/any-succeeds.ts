/** Resolves to true with the first attempt that does. The others continue. */
export const anySucceeds = (attempts: readonly Promise<boolean>[]): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const watched = attempts.map(async (attempt) => (await attempt) && resolve(true));
    Promise.all(watched).then(() => resolve(false), reject);
  });
