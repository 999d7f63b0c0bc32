// Package releases collects the certificates of releases and undos from the members, verifies them, and
// concludes which snapshots and segments are gone. Requests that have no certificate yet belong to
// package requests.
package releases
