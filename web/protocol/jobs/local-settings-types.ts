/** The defaults of `Date` and `Intl`, which a job or an app takes from whoever starts it. */
export interface LocalSettings {
  /** An IANA name such as 'Europe/Berlin', or an offset such as '+05:30'. */
  readonly timeZone: string;
  /** A language tag such as 'de-DE'. */
  readonly locale: string;
}
