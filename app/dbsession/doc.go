// Package dbsession asks a database server questions through its own client program, psql or mysql. It knows how each
// product tells its identity and the position of its log. It knows no protocol and no password, and stands on shell
// and dblog.
package dbsession
