// Package street builds a small internet of Linux network namespaces for tests: public hosts, hosts
// behind routers that masquerade, forwarded ports and slow lines. It knows nothing of holdfast, and no
// packet leaves it. It stands on the programs ip, nft and tc, and needs root.
package street
