// Package addressbook knows the file in which a machine's user, or a node, remembers where nodes were found: who
// keeps a place there, and how several processes change it at once. It does not know what is noted or dialled:
// see p2p.Book. It stands on a lock file and on atomic replacement.
package addressbook
