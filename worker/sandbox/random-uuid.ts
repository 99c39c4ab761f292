// Browsers offer `crypto.randomUUID` only in secure contexts, and the sandbox's Worker is not one.

export function provideRandomUUID(crypto: Pick<Crypto, 'getRandomValues'>): void {
  if ('randomUUID' in crypto) return;
  const randomUUID = () => {
    const template = 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx';
    const bytes = crypto.getRandomValues(new Uint8Array(template.length));
    return template.replaceAll(/[xy]/g, (digit, at: number) =>
      (digit === 'x' ? bytes[at]! % 16 : 8 + (bytes[at]! % 4)).toString(16),
    );
  };
  Object.assign(Object.getPrototypeOf(crypto) as object, { randomUUID });
}
