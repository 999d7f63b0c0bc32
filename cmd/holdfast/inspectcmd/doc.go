// Package inspectcmd has the commands that look into snapshots: snapshots, ls, find, history, diff, stats, dump,
// mount and browse. It also has ui, which starts the pages of package web.
package inspectcmd
