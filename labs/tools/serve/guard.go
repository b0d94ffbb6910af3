package serve

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net/http"
	"strings"
)

// This file has the access checks. Even a server that listens only on loopback can be reached by every user of the machine, and
// by any page in a local browser. So each request needs the token, and a request that changes anything must come from a page of
// this server.

// guarded returns a handler that sets the security headers, and passes a request to next only if it passes the access checks.
func (s *Server) guarded(next http.Handler) http.Handler {
	same := http.NewCrossOriginProtection()
	same.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.refuse(w, http.StatusForbidden,
			"This request came from another site. Only this server's own pages may start or change a run.")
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
		if !s.known(w, r) {
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
		next.ServeHTTP(w, r)
	})
}

// The Content-Security-Policy headers.
const (
	// The server's own pages may load only its own files.
	ownPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; frame-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	// A report may come from anywhere, so it may not run scripts, load resources or submit forms.
	reportPolicy = "default-src 'none'; style-src 'self' 'unsafe-inline'; img-src data:; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
	// picturePolicy applies to a checker's visualization and to explain.html, which contain scripts. The scripts run in
	// a separate origin, and cannot load anything.
	picturePolicy = "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; font-src data:; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
)

// cookie returns the name of the cookie that holds the token. The name depends on the token, because all ports of a host share
// their cookies.
func (s *Server) cookie() string {
	sum := sha256.Sum256([]byte(s.o.Token))
	return "lab-" + hex.EncodeToString(sum[:4])
}

// known reports whether a request has the token in a cookie or as Authorization: Bearer. Otherwise it writes the response. A
// request with the token in its URL, as lab serve prints it, gets the cookie and a redirect to the same URL without the token.
func (s *Server) known(w http.ResponseWriter, r *http.Request) bool {
	right := func(token string) bool {
		return token != "" && subtle.ConstantTimeCompare([]byte(token), []byte(s.o.Token)) == 1
	}
	if c, err := r.Cookie(s.cookie()); err == nil && right(c.Value) {
		return true
	}
	if bearer, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok && right(bearer) {
		return true
	}
	query := r.URL.Query()
	if !right(query.Get("token")) {
		s.refuse(w, http.StatusUnauthorized,
			"This server requires a token. Open the address that lab printed when it started.")
		return false
	}
	http.SetCookie(w, &http.Cookie{Name: s.cookie(), Value: s.o.Token, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
	query.Del("token")
	to := *r.URL
	to.Scheme, to.Host, to.RawQuery = "", "", query.Encode()
	to.Path = "/" + strings.TrimLeft(to.Path, "/") // a leading // would name another host
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
	return false
}
