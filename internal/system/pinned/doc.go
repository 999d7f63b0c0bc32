// Package pinned lets root use other calls and programs that take a path, under the rule of package linkguard. It opens
// a folder under that rule, and gives the call a path that leads to the opened folder, whatever is renamed meanwhile.
// It stands on /proc/self/fd: without that, the folder is judged just before the call, and keeps its ordinary path.
package pinned
