CREATE TABLE public.$table (id bigint NOT NULL, parent_id bigint, owner_id bigint NOT NULL, name character varying(255) DEFAULT ''::character varying NOT NULL, body text, state integer DEFAULT 0 NOT NULL, amount numeric(12,2), settings jsonb DEFAULT '{}'::jsonb, active boolean DEFAULT true, created_at timestamp(6) without time zone DEFAULT now() NOT NULL, CONSTRAINT $table_state_check CHECK ((state >= 0)))
CREATE SEQUENCE public.$table_id_seq START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1
ALTER SEQUENCE public.$table_id_seq OWNED BY public.$table.id

ALTER TABLE ONLY public.$table ALTER COLUMN id SET DEFAULT nextval('public.$table_id_seq'::regclass)

ALTER TABLE ONLY public.$table ADD CONSTRAINT $table_pkey PRIMARY KEY (id)

CREATE INDEX index_$table_on_parent_id ON public.$table USING btree (parent_id)
CREATE UNIQUE INDEX index_$table_on_owner_id_and_name ON public.$table USING btree (owner_id, name)

ALTER TABLE ONLY public.$table ADD CONSTRAINT fk_$table_parent FOREIGN KEY (parent_id) REFERENCES public.$parent(id) ON DELETE CASCADE
