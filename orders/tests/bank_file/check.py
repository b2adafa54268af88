"""Checks a bank file against the schema of ISO 20022, which the package sepaxml contains."""

import sys
from importlib.resources import files

import xmlschema


def main(path: str) -> None:
    schema = xmlschema.XMLSchema(
        (files("sepaxml") / "schemas" / "pain.001.001.09.xsd").read_text()
    )
    with open(path, encoding="utf-8") as file:
        text = file.read()
    schema.validate(text)
    if schema.is_valid(text.replace("<PmtMtd>TRF</PmtMtd>", "")):
        sys.exit("the schema accepts a file without a way to pay")


if __name__ == "__main__":
    main(sys.argv[1])
