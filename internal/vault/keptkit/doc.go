// Package keptkit knows which files of a recovery kit setup has left on this machine, when they may be removed, and
// how their addresses are renewed. It does not search the disk, and asks no node. It stands on local and paper.
package keptkit
