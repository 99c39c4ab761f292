/**
 * Extracts the credential from an app's invitation link. It is in the fragment, so no server sees
 * it.
 */
export const credentialIn = (link: string): string | undefined =>
  /#credential=(.*)$/.exec(link)?.[1];
