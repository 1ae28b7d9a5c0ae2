/** The build imports these into each of the storefront's files that has JSX. */
export { Fragment, h } from 'preact'
