/** The credential in the link that an app's owner has given somebody. It is in the fragment, so no server sees it. */
export const credentialIn = (link: string): string | undefined => /#credential=(.*)$/.exec(link)?.[1];
