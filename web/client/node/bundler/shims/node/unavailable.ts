/** Functions that explain why they are missing. `names` are separated by spaces. */
export const unavailable = (module: string, names: string, remedy: string) =>
  Object.fromEntries(
    names.split(' ').map((name) => [
      name,
      function () {
        throw new Error(`Jobs cannot use ${module}.${name}(). ${remedy}`);
      },
    ]),
  );
