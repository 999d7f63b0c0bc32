// Package pinned lets root use calls that take a path, such as a rename, under the rule of package linkguard. It opens
// a folder under that rule, and gives the call a path that leads to the opened folder, whatever is renamed meanwhile.
// It stands on /proc/self/fd: without that, the folder is judged just before the call, and keeps its ordinary path.
package pinned
