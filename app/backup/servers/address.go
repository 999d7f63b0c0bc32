package servers

import (
	"cmp"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/internal/system/inuse"
	"holdfast/internal/system/sockets"
)

// This file tells which server a dump program is sent to. It asks no name server.

// address is what a dump names of its server. Each part may be empty, and has a $ if only the shell knows it.
type address struct{ host, port, socket string }

// or fills the empty parts from an address that counts less.
func (a address) or(b address) address {
	return address{cmp.Or(a.host, b.host), cmp.Or(a.port, b.port), cmp.Or(a.socket, b.socket)}
}

// mayBeHere is false if the address names only other machines.
func (a address) mayBeHere() bool {
	return slices.ContainsFunc(strings.Split(a.host, ","), func(host string) bool { return !isKnown(host) || isThisMachine(host) })
}

func isKnown(part string) bool { return part != "" && !strings.Contains(part, "$") }

func isThisMachine(host string) bool {
	host = strings.ToLower(host)
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback() || ip.IsUnspecified() || hasAddress(ip)
	}
	own, _ := os.Hostname() // without it, only the usual names are local
	own = strings.ToLower(own)
	short, _, _ := strings.Cut(own, ".")
	usual := []string{"localhost", "localhost.localdomain", ".", "(local)", "host.docker.internal", "host.containers.internal", own, short}
	return slices.Contains(usual, host) || strings.HasPrefix(host, "/") || strings.HasPrefix(host, "%2f") // the folder of a socket
}

func hasAddress(ip netip.Addr) bool {
	all, _ := sockets.System{}.Addrs() // without them, only the loopback is local
	return slices.Contains(all, ip)
}

// parseAddress reads [SCHEME://][USER@]HOST[:PORT][,...][/PATH]. Of several hosts it keeps no port.
func parseAddress(text string) (a address) {
	if _, rest, isURL := strings.Cut(text, "://"); isURL {
		text = rest
	}
	text, _, _ = strings.Cut(text, "?")
	text, _, _ = strings.Cut(text[strings.LastIndexByte(text, '@')+1:], "/")
	var hosts []string
	for one := range strings.SplitSeq(text, ",") {
		host, port, err := net.SplitHostPort(one)
		if err != nil {
			host = strings.Trim(one, "[]")
		}
		hosts = append(hosts, host)
		a.port = port
	}
	if len(hosts) > 1 {
		a.port = ""
	}
	a.host = strings.Join(hosts, ",")
	return a
}

// urlIn returns the address of the first argument that is a URL with a scheme that begins so.
func urlIn(args []string, scheme string) address {
	for _, arg := range args {
		if i := strings.Index(arg, scheme); i >= 0 && strings.Contains(arg[i:], "://") {
			return parseAddress(arg[i:])
		}
	}
	return address{}
}

// addressOf returns what a dump program of a product reads from its arguments and its variables. Dir is where it runs.
func addressOf(product, program, dir string, args []string, variable func(string) string) address {
	switch {
	case program == "pgbackrest":
		return address{host: flagValue(args, "--pg1-host")}
	case product == inuse.PostgreSQL:
		return postgresAddress(args, variable)
	case product == inuse.MySQL:
		return mysqlAddress(dir, args, variable)
	case product == inuse.MongoDB:
		host := flagValue(args, "--host", "-h")
		return parseAddress(host[strings.IndexByte(host, '/')+1:]).or(urlIn(args, "mongodb")) // after the name of a replica set
	case product == inuse.SQLServer:
		return address{host: sqlServerHost().FindStringSubmatch(cmp.Or(flagValue(args, "-S"), variable("SQLCMDSERVER")))[1]}
	}
	return firebirdAddress(args)
}

// sqlServerHost matches any text, and finds the host in [PROTOCOL:]HOST[\INSTANCE][,PORT].
var sqlServerHost = lazy.Regexp(`^(?:(?:tcp|np|lpc|admin):)?\\*([^\\,]*)`)

// postgresAddress follows libpq: a connection string counts more than the flags, and a service more than the variables.
func postgresAddress(args []string, variable func(string) string) address {
	inString := map[string]string{}
	for _, arg := range args {
		for _, m := range postgresSetting().FindAllStringSubmatch(arg, -1) {
			inString[m[1]] = m[2]
		}
	}
	of := func(settings map[string]string) address {
		return address{host: cmp.Or(settings["hostaddr"], settings["host"]), port: settings["port"]}
	}
	a := of(inString).or(urlIn(args, "postgres"))
	a = a.or(address{host: flagValue(args, "--host", "-h"), port: flagValue(args, "--port", "-p")})
	if service := cmp.Or(inString["service"], variable("PGSERVICE")); service != "" {
		a = a.or(of(settingsIn(cmp.Or(variable("PGSERVICEFILE"), filepath.Join(variable("HOME"), ".pg_service.conf")), service)))
	}
	return a.or(address{host: cmp.Or(variable("PGHOSTADDR"), variable("PGHOST")), port: variable("PGPORT")})
}

// postgresSetting matches in a word of a connection string, and in the query of a URL.
var postgresSetting = lazy.Regexp(`(?:^(?:-d|--dbname=)?|[?&])(host|hostaddr|port|service)='?([^&']+)`)

func mysqlAddress(dir string, args []string, variable func(string) string) address {
	a := address{flagValue(args, "--host", "-h"), flagValue(args, "--port", "-P"), flagValue(args, "--socket", "-S")}
	if a.host == "" && flagValue(args, "--protocol") == "socket" {
		return address{socket: a.socket}
	}
	if file := flagValue(args, "--defaults-file", "--defaults-extra-file"); file != "" {
		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}
		settings := settingsIn(file, "client", "mysqldump", "mariadb-dump")
		a = a.or(address{settings["host"], settings["port"], settings["socket"]})
	}
	return a.or(address{variable("MYSQL_HOST"), variable("MYSQL_TCP_PORT"), variable("MYSQL_UNIX_PORT")})
}

// firebirdHost matches HOST[/PORT]:DATABASE. A single letter is a drive.
var firebirdHost = lazy.Regexp(`^(\w[\w.-]+)(?:/\w+)?:`)

func firebirdAddress(args []string) address {
	for i, arg := range args {
		isPassword := i > 0 && strings.HasPrefix(strings.ToLower(args[i-1]), "-p")
		if m := firebirdHost().FindStringSubmatch(arg); m != nil && !isPassword && !strings.Contains(arg, "://") {
			return address{host: m[1]}
		}
	}
	return urlIn(args, "inet")
}

// settingsIn returns the lines NAME=VALUE of some sections of a file. A file that cannot be read has none.
func settingsIn(file string, sections ...string) map[string]string {
	settings, counts := map[string]string{}, false
	for line := range strings.Lines(string(smallFile(file))) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			counts = slices.Contains(sections, strings.Trim(line, "[]"))
		}
		if name, value, isSetting := strings.Cut(line, "="); isSetting && counts {
			settings[strings.TrimSpace(name)] = strings.Trim(value, " \t\"'")
		}
	}
	return settings
}
