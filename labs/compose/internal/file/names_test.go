package file

import "testing"

func TestASimulatedServiceHasTheQualifiedNamesThatTheFileUses(t *testing.T) {
	f := files{"compose.yaml": `name: shop
services:
  db: {image: db, networks: [default, back], command: --advertise db.shop_default}
networks: {back: {}}
`}.load(t, Options{Simulated: true})
	equal(t, "aliases", f.Project.Services["db"].Networks["default"].Aliases,
		[]string{"db.shop_default", "shop-db-1", "shop-db-1.shop_default", "shop_db_1", "shop_db_1.shop_default"})
}
