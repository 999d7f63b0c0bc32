// Package fileset recognises, by the names in them, folders whose files must fit together:
// repositories, databases and mail folders. It knows which files of a database server
// are data. It reads no disk.
package fileset
