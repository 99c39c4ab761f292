// Lists everything that other tabs can learn about a donor. Its test matches these statements with
// the requests and subscriptions that a tab serves.
export const disclosures = {
  identity: 'This browser’s public key and two-word name, and any name or team that you choose.',
  connection:
    'Your IP address once you donate or submit, unless you hide it, how long this tab has been open, and which tabs it reaches and how quickly.',
  machine:
    'How many cores and how much memory this machine has, its kind of browser and whether that runs only JavaScript, its clock but not its time zone, how much memory and storage you donate, how much storage others use, and what is left of your daily download limit once that runs low.',
  state:
    'Whether Lull may run at each moment, or why not: somebody is at the machine, it is busy, its battery is in use or low, its connection is metered, or one of your limits applies.',
  capacity:
    'How many cores it offers and uses, how fast they are, and how long you usually stay away.',
  work: 'Which jobs, apps and data it computes, stores or declines, and when.',
  submissions:
    'The jobs, apps and files that you submit yourself, and any services that you offer.',
} as const;

export function PrivacyDisclosure() {
  return (
    <ul>
      {Object.entries(disclosures).map(([topic, statement]) => (
        <li key={topic}>{statement}</li>
      ))}
    </ul>
  );
}
