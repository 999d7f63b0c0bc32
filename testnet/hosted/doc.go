// Package hosted tests the Debian package on machines of package hosts: timers and services under a real systemd,
// across logouts, reboots and upgrades. It has only tests, which the stage hosts of .ci/run starts.
package hosted
