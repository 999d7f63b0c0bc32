// Package browse serves a tree.Tree on loopback, under one secret address, as web pages and over
// WebDAV. It does not know how snapshots are chosen or read. It stands on vault/view/tree, internal/webpage
// and x/net/webdav.
package browse
