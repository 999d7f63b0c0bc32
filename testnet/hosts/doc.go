// Package hosts boots Debian machines for tests, each with its own systemd, logind, sshd and disks. A host lives on a
// line of package street, so it can be public or behind a router, and no packet leaves the street. It knows nothing of holdfast.
// It needs root on Debian with cgroup v2, overlayfs and loop devices, and the programs debootstrap and ssh.
package hosts
