// Package bucketaccess decides who may use the rows that a rewind brings back. Its invariant is that after a rewind,
// no one may read or write what he could not both before it and at the chosen time. Views and copies of
// the past follow the same rule. Lifecycle rules are limited likewise.
//
// It knows neither how the past is found nor how a rewind is written. It stands on packages bucket and s3.
package bucketaccess
