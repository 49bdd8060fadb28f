CREATE UNLOGGED TABLE loans (
    entry text PRIMARY KEY, -- the request's place in the queue
    id    text NOT NULL,
    book  text NOT NULL,
    due   date NOT NULL DEFAULT current_date + 28
);
CREATE INDEX ON loans (id);
