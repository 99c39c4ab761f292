/** Generated from the manual by dev/build/sdk-plugin.ts. */
declare module 'virtual:sdk-examples' {
  export interface SdkExample {
    /** The heading of the example's section. */
    readonly title: string;
    readonly language: 'html' | 'js' | 'sh';
    /** Uses `https://lull.example` as the site's origin. */
    readonly code: string;
  }
  export const sdkExamples: readonly SdkExample[];
}

/** From dev/build/build-version.ts. */
declare module 'virtual:build-version' {
  export const buildVersion: string;
}
