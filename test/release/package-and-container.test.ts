// The container image is made from the npm package. With both in one test file, the package is built only once.
import './container.ts'
import './package.ts'
