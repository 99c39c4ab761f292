// Defines `lull check-packages`.
import { UsageError, type CommandDefinition } from './definition.ts';
import { localFlag, parseSiteFlags, siteFlags, type SiteFlagValues } from './site-flags.ts';

const checkedPackages = ['numpy', 'pandas', 'scipy', 'scikit-learn', 'matplotlib'] as const;
export type CheckedPackage = (typeof checkedPackages)[number];

export interface CheckPackagesCommand extends SiteFlagValues {
  readonly kind: 'check-packages';
  readonly packages: readonly CheckedPackage[];
  readonly local: boolean;
}

export const checkPackages: CommandDefinition<CheckPackagesCommand> = {
  name: 'check-packages',
  usage: '[package...]',
  summary: "Check that a site's scientific Python packages work",
  details: `Runs a small job with known answers for each package, and exits with code 1 if any fails. Default: ${checkedPackages.join(', ')}.`,
  examples: ['lull check-packages --url https://lull.example', 'lull check-packages scipy --local'],
  flags: { Site: { ...siteFlags, ...localFlag } },
  parse(invocation) {
    const { words, flags } = invocation;
    return {
      kind: 'check-packages',
      ...parseSiteFlags(invocation),
      packages: words.length === 0 ? checkedPackages : words.map(parsePackage),
      local: flags.has('local'),
    };
  },
};

function parsePackage(word: string): CheckedPackage {
  const name = checkedPackages.find((one) => one === word.toLowerCase());
  if (name !== undefined) return name;
  throw new UsageError(
    `There is no check for "${word}". Choose from ${checkedPackages.join(', ')}.`,
  );
}
