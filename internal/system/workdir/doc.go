// Package workdir finds relative paths from a folder, as a process that works there would. A process has only one
// working folder, so work that needs another carries it as a value. The package stands on the file system alone.
package workdir
