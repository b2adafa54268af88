<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.09">
  <CstmrCdtTrfInitn>
    <GrpHdr>
      <MsgId>{{ id.simple() }}</MsgId>
      <CreDtTm>{{ self.created() }}</CreDtTm>
      <NbOfTxs>{{ transfers.len() }}</NbOfTxs>
      <CtrlSum>{{ self.sum() }}</CtrlSum>
      <InitgPty><Nm>{{ from.name() }}</Nm></InitgPty>
    </GrpHdr>
    <PmtInf>
      <PmtInfId>{{ id.simple() }}</PmtInfId>
      <PmtMtd>TRF</PmtMtd>
      <NbOfTxs>{{ transfers.len() }}</NbOfTxs>
      <CtrlSum>{{ self.sum() }}</CtrlSum>
      <PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf>
      <ReqdExctnDt><Dt>{{ day }}</Dt></ReqdExctnDt>
      <Dbtr><Nm>{{ from.name() }}</Nm></Dbtr>
      <DbtrAcct><Id><IBAN>{{ from.iban }}</IBAN></Id></DbtrAcct>
      <DbtrAgt><FinInstnId><Othr><Id>NOTPROVIDED</Id></Othr></FinInstnId></DbtrAgt>
      <ChrgBr>SLEV</ChrgBr>
      {%- for transfer in transfers %}
      <CdtTrfTxInf>
        <PmtId><EndToEndId>{{ transfer.id.simple() }}</EndToEndId></PmtId>
        <Amt><InstdAmt Ccy="EUR">{{ transfer.amount() }}</InstdAmt></Amt>
        <Cdtr><Nm>{{ transfer.to.name() }}</Nm></Cdtr>
        <CdtrAcct><Id><IBAN>{{ transfer.to.iban }}</IBAN></Id></CdtrAcct>
        <RmtInf><Ustrd>{{ from.name() }} {{ day }} {{ transfer.id.simple() }}</Ustrd></RmtInf>
      </CdtTrfTxInf>
      {%- endfor %}
    </PmtInf>
  </CstmrCdtTrfInitn>
</Document>
