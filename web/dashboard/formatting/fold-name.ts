/** Removes the case, accents and invisible characters, which a reader or a search would overlook. */
export const foldName = (name: string): string =>
  name
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(/[\p{Mn}\p{Default_Ignorable_Code_Point}]/gu, '');
