// Package textfile writes metrics for the textfile collector of Prometheus's node exporter, and updates those
// of an earlier run. It knows the gauges that backup and status share; each command sets its own.
package textfile
