import { descriptorOf } from '../../client/api/runtimes.ts';
import { JobsBreadcrumb } from '../components/jobs-breadcrumb.tsx';
import { gallery } from '../samples/gallery.ts';
import { Heading, Link } from '../shell/router.tsx';

/** A gallery of complete jobs on real data, each with a visual result. */
export function SamplesPage() {
  return (
    <>
      <div className="page-head">
        <div>
          <JobsBreadcrumb />
          <Heading title="Samples">Seven jobs that end in a picture</Heading>
          <p className="mute">
            Open one, change what you like, and submit it. To start from your own code, see the{' '}
            <Link to="/examples">SDK examples</Link>.
          </p>
        </div>
      </div>
      <ul className="gallery">
        {gallery.map((sample) => {
          const { id, name, about, picture, source } = sample;
          return (
            <li key={id}>
              <Link to={`/jobs/new?sample=${id}`} className="card gallery-card">
                <img src={`/samples/${id}.webp`} alt="" width={540} height={330} loading="lazy" />
                <span className="between">
                  <b>{name}</b>
                  <span className="pill mute">{descriptorOf(sample.runtime).label}</span>
                </span>
                <span className="sm">{about}.</span>
                <span className="mute sm">
                  Ends in: {picture?.toLowerCase().slice(0, 1)}
                  {picture?.slice(1)}.
                </span>
                {source === undefined ? null : <span className="mute sm">Data: {source}.</span>}
              </Link>
            </li>
          );
        })}
      </ul>
    </>
  );
}
