// Package keptkit knows where the files of a recovery kit lie on this machine, how a backup recognises them and other secret files, when they
// may be removed, and how their addresses are renewed. It does not search the disk, and asks no node. It stands on local
// and paper.
package keptkit
