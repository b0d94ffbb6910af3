CREATE TABLE orders (
    id bigint PRIMARY KEY,
    status text NOT NULL DEFAULT 'pending' -- later 'paid' or 'declined'
);

-- The orders that the worker has yet to charge.
CREATE TABLE outbox (
    order_id bigint PRIMARY KEY REFERENCES orders,
    due timestamptz NOT NULL DEFAULT now()
);
