package servecmd

import (
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway"
	"holdfast/internal/lazy"
)

var hostName = lazy.Regexp(`^[a-z0-9_]([a-z0-9_.-]{0,251}[a-z0-9])?$`)

// addressFlags say where a door listens.
type addressFlags struct {
	listen, cert, key, external string
	domains                     []string
	plain                       bool
}

func (f *addressFlags) add(c *cobra.Command, listen string) {
	c.Flags().StringVar(&f.listen, "listen", listen, "`address` to listen on; beyond loopback it needs TLS, --external-url or --plain-http")
	c.Flags().StringVar(&f.cert, "tls-cert", "", "PEM `file` with the TLS certificate chain; it is read again when it is renewed")
	c.Flags().StringVar(&f.key, "tls-key", "", "PEM `file` with the certificate's private key")
	c.Flags().StringVar(&f.external, "external-url", "", "the `URL` that clients use if a proxy stands in front, such as https://s3.example.com")
	c.Flags().BoolVar(&f.plain, "plain-http", false, "allow HTTP without TLS on an address that other machines can reach")
}

func (f addressFlags) address() (at gateway.Address, err error) {
	if (f.cert == "") != (f.key == "") {
		return at, exit.Usagef("--tls-cert and --tls-key are needed together")
	}
	at = gateway.Address{Listen: f.listen, CertFile: cli.Absolute(f.cert), KeyFile: cli.Absolute(f.key), AllowPlain: f.plain}
	for _, d := range f.domains {
		if d = strings.ToLower(d); !hostName().MatchString(d) {
			return at, exit.BadValuef("domain", "%q is not a host name without scheme and port, such as s3.example.com", d)
		}
		at.Domains = append(at.Domains, d)
	}
	if f.external != "" {
		u, err := url.Parse(f.external)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || !strings.EqualFold(strings.TrimSuffix(f.external, "/"), u.Scheme+"://"+u.Host) {
			return at, exit.Usagef("--external-url takes a scheme and a host without a path, such as https://s3.example.com")
		}
		at.External = &url.URL{Scheme: u.Scheme, Host: u.Host}
	}
	return at, at.Check()
}
