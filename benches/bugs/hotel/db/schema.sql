CREATE TABLE nights (
    night text PRIMARY KEY,
    cents int NOT NULL,
    rooms int NOT NULL,
    free  int NOT NULL CHECK (free >= 0)
);
CREATE TABLE bookings (
    id    text PRIMARY KEY,
    night text NOT NULL REFERENCES nights,
    email text NOT NULL,
    cents int NOT NULL,
    state text NOT NULL DEFAULT 'reserved', -- then charging, paid, confirmed
    due   timestamptz NOT NULL DEFAULT now() -- when the worker may take it next
);
CREATE INDEX ON bookings (state, due);
CREATE TABLE payments (
    reference text PRIMARY KEY,
    booking   text NOT NULL REFERENCES bookings,
    cents     int NOT NULL
);
INSERT INTO nights SELECT to_char(date '2030-01-01' + n, 'YYYY-MM-DD'), 9000 + n % 7 * 500, 10000000, 10000000
    FROM generate_series(0, 364) n;
