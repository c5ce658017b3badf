<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02">
  <BkToCstmrStmt>
    <GrpHdr><MsgId>M-350</MsgId><CreDtTm>2021-12-16T18:00:00+08:00</CreDtTm></GrpHdr>
    <Stmt>
      <Id>S-350</Id>
      <ElctrncSeqNb>350</ElctrncSeqNb>
      <CreDtTm>2021-12-16T18:00:00+08:00</CreDtTm>
      <Acct>
        <Id><Othr><Id>3202000000009999</Id></Othr></Id>
        <Svcr><FinInstnId><ClrSysMmbId><MmbId>102521000000</MmbId></ClrSysMmbId></FinInstnId></Svcr>
      </Acct>
      <Bal>
        <Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp>
        <Amt Ccy="CNY">10000.00</Amt>
        <CdtDbtInd>CRDT</CdtDbtInd>
        <Dt><Dt>2021-12-16</Dt></Dt>
      </Bal>
      <Bal>
        <Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp>
        <Amt Ccy="CNY">13700.50</Amt>
        <CdtDbtInd>CRDT</CdtDbtInd>
        <Dt><Dt>2021-12-16</Dt></Dt>
      </Bal>
      <Ntry>
        <Amt Ccy="CNY">5000.50</Amt>
        <CdtDbtInd>CRDT</CdtDbtInd>
        <Sts>BOOK</Sts>
        <BookgDt><Dt>2021-12-16</Dt></BookgDt>
        <AcctSvcrRef>E1</AcctSvcrRef>
        <BkTxCd/>
        <NtryDtls>
          <TxDtls>
            <AmtDtls><TxAmt><Amt Ccy="CNY">5000.50</Amt></TxAmt></AmtDtls>
            <RltdPties><Dbtr><Nm>武汉示例电力有限公司</Nm></Dbtr></RltdPties>
            <RmtInf><Ustrd>登记账户1 入金</Ustrd></RmtInf>
          </TxDtls>
        </NtryDtls>
      </Ntry>
      <Ntry>
        <Amt Ccy="CNY">700.00</Amt>
        <CdtDbtInd>CRDT</CdtDbtInd>
        <Sts>BOOK</Sts>
        <BookgDt><Dt>2021-12-16</Dt></BookgDt>
        <AcctSvcrRef>BATCH7</AcctSvcrRef>
        <BkTxCd/>
        <NtryDtls>
          <Btch><NbOfTxs>2</NbOfTxs></Btch>
          <TxDtls>
            <Refs><AcctSvcrRef>T1</AcctSvcrRef></Refs>
            <AmtDtls><TxAmt><Amt Ccy="CNY">300.00</Amt></TxAmt></AmtDtls>
            <RltdPties><Dbtr><Nm>上海示例热电有限公司</Nm></Dbtr></RltdPties>
            <RmtInf><Ustrd>914201000000000022</Ustrd></RmtInf>
          </TxDtls>
          <TxDtls>
            <Refs><AcctSvcrRef>T2</AcctSvcrRef></Refs>
            <AmtDtls><TxAmt><Amt Ccy="CNY">400.00</Amt></TxAmt></AmtDtls>
            <RltdPties><Dbtr><Nm>Smith &amp; Li</Nm></Dbtr></RltdPties>
            <RmtInf><Ustrd>货款</Ustrd></RmtInf>
          </TxDtls>
        </NtryDtls>
      </Ntry>
      <Ntry>
        <Amt Ccy="CNY">2000.00</Amt>
        <CdtDbtInd>DBIT</CdtDbtInd>
        <Sts>BOOK</Sts>
        <BookgDt><Dt>2021-12-16</Dt></BookgDt>
        <AcctSvcrRef>E2</AcctSvcrRef>
        <BkTxCd/>
      </Ntry>
      <Ntry>
        <Amt Ccy="CNY">99.00</Amt>
        <CdtDbtInd>CRDT</CdtDbtInd>
        <Sts>PDNG</Sts>
        <AcctSvcrRef>E3</AcctSvcrRef>
        <BkTxCd/>
      </Ntry>
    </Stmt>
  </BkToCstmrStmt>
</Document>
