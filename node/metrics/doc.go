// Package metrics defines the Prometheus counters that the parts of a node increment. Gauges are
// derived from the status, in package node.
package metrics
