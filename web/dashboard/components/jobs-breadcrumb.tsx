import { Link } from '../shell/router.tsx';

export const JobsBreadcrumb = () => (
  <p className="mute sm">
    <Link to="/jobs">Jobs</Link> /
  </p>
);
