package identity

import (
	"crypto"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"
	dsig "github.com/russellhaering/goxmldsig"
)

// An authnRequest holds the fields of a SAML AuthnRequest that the leader uses: the request's ID and the requesting
// service.
type authnRequest struct {
	XMLName xml.Name `xml:"urn:oasis:names:tc:SAML:2.0:protocol AuthnRequest"`
	ID      string   `xml:"ID,attr"`
	Issuer  string   `xml:"urn:oasis:names:tc:SAML:2.0:assertion Issuer"`
}

// readAuthnRequest parses an AuthnRequest. It returns the zero value if the text is malformed.
func readAuthnRequest(text string) (a authnRequest) {
	if xml.Unmarshal([]byte(text), &a) != nil {
		return authnRequest{}
	}
	return a
}

// AuthnRequest returns the XML of a SAML AuthnRequest. The parameter issuer names the requesting service. id must be a
// valid XML name.
func AuthnRequest(issuer, id string) string {
	return fmt.Sprintf(`<samlp:AuthnRequest xmlns:samlp="urn:oasis:names:tc:SAML:2.0:protocol" xmlns:saml="urn:oasis:names:tc:SAML:2.0:assertion" `+
		`ID="%s" Version="2.0" IssueInstant="2026-01-01T00:00:00Z"><saml:Issuer>%s</saml:Issuer></samlp:AuthnRequest>`, escaped(id), escaped(issuer))
}

// Consumer returns the URL at which a service receives SAML responses.
func Consumer(service string) string { return "https://" + service + "/saml" }

const instant = "2006-01-02T15:04:05.000Z"

// An assertion holds the contents of a SAML assertion.
type assertion struct {
	ID, Request, Issuer, Subject, Audience, Session, Scope string
	At, Until                                              time.Time
}

// respond returns the XML of a SAML Response that contains one signed assertion.
func respond(a assertion, private crypto.Signer, certificate []byte) string {
	at, until := a.At.Format(instant), a.Until.Format(instant)
	text := fmt.Sprintf(`<saml:Assertion xmlns:saml="urn:oasis:names:tc:SAML:2.0:assertion" ID="%[1]s" Version="2.0" IssueInstant="%[2]s"><saml:Issuer>%[3]s</saml:Issuer>`+
		`<saml:Subject><saml:NameID Format="urn:oasis:names:tc:SAML:2.0:nameid-format:persistent">%[4]s</saml:NameID><saml:SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">`+
		`<saml:SubjectConfirmationData InResponseTo="%[5]s" NotOnOrAfter="%[6]s" Recipient="%[7]s"/></saml:SubjectConfirmation></saml:Subject>`+
		`<saml:Conditions NotBefore="%[2]s" NotOnOrAfter="%[6]s"><saml:AudienceRestriction><saml:Audience>%[8]s</saml:Audience></saml:AudienceRestriction></saml:Conditions>`+
		`<saml:AuthnStatement AuthnInstant="%[2]s" SessionIndex="%[9]s"><saml:AuthnContext><saml:AuthnContextClassRef>urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport</saml:AuthnContextClassRef></saml:AuthnContext></saml:AuthnStatement>`+
		`<saml:AttributeStatement><saml:Attribute Name="scope"><saml:AttributeValue>%[10]s</saml:AttributeValue></saml:Attribute></saml:AttributeStatement></saml:Assertion>`,
		escaped(a.ID), at, escaped(a.Issuer), escaped(a.Subject), escaped(a.Request), until, Consumer(escaped(a.Audience)), escaped(a.Audience), escaped(a.Session), escaped(a.Scope))
	signing, err := dsig.NewSigningContext(private, [][]byte{certificate})
	if err != nil {
		panic(err)
	}
	signing.Canonicalizer = dsig.MakeC14N10ExclusiveCanonicalizerWithPrefixList("")
	doc := etree.NewDocument()
	if err := doc.ReadFromString(text); err != nil {
		panic(err)
	}
	signature, err := signing.ConstructSignature(doc.Root(), true)
	if err != nil {
		panic(err)
	}
	doc.Root().InsertChildAt(1, signature) // the schema requires the signature to follow the issuer
	signed, err := doc.WriteToString()
	if err != nil {
		panic(err)
	}
	return fmt.Sprintf(`<samlp:Response xmlns:samlp="urn:oasis:names:tc:SAML:2.0:protocol" xmlns:saml="urn:oasis:names:tc:SAML:2.0:assertion" ID="r%s" Version="2.0" IssueInstant="%s" `+
		`Destination="%s" InResponseTo="%s"><saml:Issuer>%s</saml:Issuer><samlp:Status><samlp:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></samlp:Status>%s</samlp:Response>`,
		escaped(a.ID), at, Consumer(escaped(a.Audience)), escaped(a.Request), escaped(a.Issuer), signed)
}

// certifiedBy returns the base64 text of the first certificate in a SAML Response, or "" if there is none.
func certifiedBy(response string) string {
	_, text, _ := strings.Cut(response, "<ds:X509Certificate>")
	text, _, _ = strings.Cut(text, "<")
	return text
}

// readResponse verifies the assertion of a SAML Response against a trusted certificate, and returns its contents. It
// reads only the signed element, so the unsigned parts of the document cannot affect the result.
func readResponse(text string, trusted *x509.Certificate, now time.Time, bug string) (a assertion, err error) {
	doc := etree.NewDocument()
	if err := doc.ReadFromString(text); err != nil {
		return a, err
	}
	all := doc.FindElements("Response/Assertion")
	if len(all) == 0 || len(all) > 1 && bug != readsFirst {
		return a, fmt.Errorf("it has %d assertions, and must have one", len(all))
	}
	check := dsig.NewDefaultValidationContext(&dsig.MemoryX509CertificateStore{Roots: []*x509.Certificate{trusted}})
	check.Clock = dsig.NewFakeClockAt(now)
	signed, err := check.Validate(all[len(all)-1])
	if err != nil {
		return a, err
	}
	if bug == readsFirst {
		signed = all[0]
	}
	date := func(name string) time.Time {
		at, _ := time.Parse(instant, attribute(signed, "Conditions", name)) // the zero time if missing or malformed
		return at
	}
	if now.Before(date("NotBefore")) {
		return a, errors.New("it is not valid yet")
	}
	return assertion{
		ID: signed.SelectAttrValue("ID", ""), Issuer: said(signed, "Issuer"), Subject: said(signed, "Subject/NameID"),
		Audience: said(signed, "Conditions/AudienceRestriction/Audience"), Session: attribute(signed, "AuthnStatement", "SessionIndex"),
		Scope: said(signed, "AttributeStatement/Attribute/AttributeValue"), Until: date("NotOnOrAfter"),
	}, nil
}

// attribute returns the named attribute of the element at path, or "" if the element or the attribute is missing.
func attribute(e *etree.Element, path, name string) string {
	if e = e.FindElement(path); e == nil {
		return ""
	}
	return e.SelectAttrValue(name, "")
}

// said returns the whole text of the element at path, or "" if there is no such element. An XML comment inside the
// element does not truncate the text.
func said(e *etree.Element, path string) string {
	if e = e.FindElement(path); e == nil {
		return ""
	}
	var b strings.Builder
	for _, child := range e.Child {
		if text, ok := child.(*etree.CharData); ok {
			b.WriteString(text.Data)
		}
	}
	return b.String()
}

func escaped(text string) string {
	var b strings.Builder
	if err := xml.EscapeText(&b, []byte(text)); err != nil {
		panic(err)
	}
	return b.String()
}
