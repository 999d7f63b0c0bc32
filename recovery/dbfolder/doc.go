// Package dbfolder joins a database's log to its base in a folder, and words the command that makes a running server
// of it. It knows the files of PostgreSQL, MySQL and MariaDB, but no vault, and starts no server. It stands on package dblog.
package dbfolder
