// Answers to the first questions of donors and submitters. It is part of the site, so that it works
// without the internet, and reading it does not close a donating tab.
import type { ReactNode } from 'react';
import { Heading, Link } from '../shell/router.tsx';

export function HelpPage() {
  return (
    <>
      <div className="page-head">
        <div>
          <Heading>Help</Heading>
          <p className="mute">
            Lull runs people’s computations in the idle browser tabs of volunteers, called donors.
          </p>
        </div>
      </div>
      <div className="help">
        <DonorHelp />
        <SubmitterHelp />
      </div>
    </>
  );
}

const DonorHelp = () => (
  <Topic title="For donors">
    <Answer to="How do I start and stop?">
      Press <b>Start donating</b> on the <Link to="/">Donate</Link> page, and leave the tab open.
      Press <b>Stop donating</b> or close the tab whenever you like: others take over the work.
    </Answer>
    <Answer to="Is it safe?">
      Jobs are other people’s code. They run in a sandbox, without access to the network, your files
      or your other tabs. <b>View</b> beside a running job shows its code, and lets you block it.
    </Answer>
    <Answer to="Will it slow down my machine?">
      Work stops when you use this tab, or when other programs need the processor. In Chrome and
      Edge, allow idle detection so that it also stops when you type elsewhere. The Donate page has
      limits for cores, memory, storage, traffic and hours.
    </Answer>
    <Answer to="Why is nothing running?">
      The line under the heading of the Donate page says why. Usually there are no jobs, or the
      machine is in use or on battery. If your browser unloads background tabs, exempt this site in
      its performance settings.
    </Answer>
    <Answer to="What do others learn about me?">
      Other tabs see a random name and what your machine offers, and your IP address once you donate
      or submit. <b>Hide my address</b> on the Donate page hides the address from them, but not from
      this site.
    </Answer>
  </Topic>
);

const SubmitterHelp = () => (
  <Topic title="For submitters">
    <Answer to="How do I run my own code?">
      A job calls your function once for each item of your input. Start from a{' '}
      <Link to="/samples">sample</Link>, drop a script on the <Link to="/jobs/new">New job</Link>{' '}
      page, or <Link to="/examples">install Lull</Link> for Python, Node or a terminal.
    </Answer>
    <Answer to="What can a job do?">
      It can run JavaScript, Python with packages such as NumPy, or a program compiled to
      WebAssembly. It has no network, and reads only the files that you share with it.
    </Answer>
    <Answer to="How do I find donors?">
      Send them this site’s address. To work only with people you know, create a private network in{' '}
      <Link to="/settings">Settings</Link>, press <b>Invite</b>, and send that link.
    </Answer>
    <Answer to="Can I trust the donors?">
      They can read your code and input, so do not submit secrets. In a public network their results
      are compared with each other, unless you untick <b>Check the results</b>.
    </Answer>
    <Answer to="Why does my job wait or fail?">
      Its page gives the reason, and groups failed items by cause. An item may take one minute,
      unless you raise its time limit in the form.
    </Answer>
    <Answer to="Can I close the tab?">
      Yes, once the job’s page says so. Find the job again under <Link to="/jobs">Jobs</Link> in the
      same browser. By default, results are kept for two weeks, and then while there is room.
    </Answer>
  </Topic>
);

const Topic = ({ title, children }: { title: string; children: ReactNode }) => (
  <section className="card stack" aria-label={title}>
    <h2>{title}</h2>
    <dl className="stack">{children}</dl>
  </section>
);

const Answer = ({ to, children }: { to: string; children: ReactNode }) => (
  <div>
    <dt>{to}</dt>
    <dd>{children}</dd>
  </div>
);
