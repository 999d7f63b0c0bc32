// Package prose words counts, sizes, durations and lists for people. It writes to no stream.
package prose
