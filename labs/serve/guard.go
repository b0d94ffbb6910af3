package serve

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// This file keeps others out. What listens on this machine alone can still be reached by any page that a browser here has
// open: by its own name for this address (DNS rebinding), or by a form that it sends here. So the name that was asked for
// must be this machine's, and what changes something must come from a page of this server. Where others can connect, they
// must know a token.

// guarded lets through what may come in.
func (s *Server) guarded(next http.Handler) http.Handler {
	same := http.NewCrossOriginProtection()
	same.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.refuse(w, http.StatusForbidden, "This was asked for by a page of another site. Only pages of this server may start or change something.")
	}))
	next = same.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", ownPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "private, no-cache")
		if s.o.Token == "" && !local(r.Host) {
			s.refuse(w, http.StatusMisdirectedRequest, "This server answers to localhost and 127.0.0.1, and not to "+r.Host+". To use it from another machine, begin it with --listen and its address.")
			return
		}
		if s.o.Token != "" && !s.known(w, r) {
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
		next.ServeHTTP(w, r)
	})
}

// The policies by which a browser treats what it is sent.
const (
	// Pages of the server: nothing but its own files.
	ownPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; frame-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	// The page of a run, which may come from anywhere: it runs no script, loads nothing and sends nothing.
	reportPolicy = "default-src 'none'; style-src 'self' 'unsafe-inline'; img-src data:; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
	// A checker's own picture and explain.html have scripts. These run in an origin of their own, and can load nothing.
	picturePolicy = "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; font-src data:; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
)

// local says that a Host is a name that only this machine has for itself.
func local(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.ToLower(strings.Trim(host, "[]")), ".")
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// cookie is the name under which a browser keeps the token: another for each, since ports of one machine share them.
func (s *Server) cookie() string {
	sum := sha256.Sum256([]byte(s.o.Token))
	return "lab-" + hex.EncodeToString(sum[:4])
}

// known says that a request has the token: in a cookie, or as Authorization: Bearer. One that has it in its address, as the
// line that lab serve prints, is given the cookie, and sent to the same address without it.
func (s *Server) known(w http.ResponseWriter, r *http.Request) bool {
	right := func(token string) bool { return subtle.ConstantTimeCompare([]byte(token), []byte(s.o.Token)) == 1 }
	if c, err := r.Cookie(s.cookie()); err == nil && right(c.Value) {
		return true
	}
	if bearer, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok && right(bearer) {
		return true
	}
	query := r.URL.Query()
	if !right(query.Get("token")) {
		s.refuse(w, http.StatusUnauthorized, "This server wants a token. Open the address that lab printed when it started.")
		return false
	}
	http.SetCookie(w, &http.Cookie{Name: s.cookie(), Value: s.o.Token, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
	query.Del("token")
	to := *r.URL
	to.Scheme, to.Host, to.RawQuery = "", "", query.Encode()
	to.Path = "/" + strings.TrimLeft(to.Path, "/") // and not the name of another host
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
	return false
}
