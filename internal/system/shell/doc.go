// Package shell runs the commands that users give, and quotes words for a shell. It also sees to it that a
// hook which undoes another one completes, whatever happens to this process. It knows nothing of jobs or vaults.
package shell
