"""Writes marked.xls into the current directory. Needs the package xlwt."""

import xlwt

book = xlwt.Workbook(encoding="utf-8")
sheet = book.add_sheet("Sheet1")
# The public setters accept only ASCII.
sheet._Worksheet__header_str, sheet._Worksheet__footer_str = "&C单位：万吨", "第 &P 页"
sheet.write_merge(0, 1, 0, 1, "甲&乙")
sheet.write(0, 2, 0.125, xlwt.easyxf(num_format_str="0.00%"))
sheet.write(1, 2, 13, xlwt.easyxf(num_format_str='0"万吨"'))
sheet.write(2, 0, "void", xlwt.easyxf("font: struck_out on"))
sheet.write_rich_text(2, 1, ["1", ("2", xlwt.easyfont("struck_out on"))])
sheet.write(2, 2, 46381, xlwt.easyxf(num_format_str="yyyy-mm-dd"))
sheet.write(3, 0, -7, xlwt.easyxf("pattern: pattern solid, fore_colour yellow"))
sheet.write(3, 1, 1.23, xlwt.easyxf("font: colour red"))
sheet.write(3, 2, "5", xlwt.easyxf(num_format_str="0%"))
sheet.row(3).hidden = sheet.col(2).hidden = True

other = book.add_sheet("Other")
other.visibility = 1
values = ["长" * 4200, "after", True, 123456789.123, 2**40, xlwt.Formula("1+1")]
for column, value in enumerate(values):
    other.write(0, column, value)
book.save("marked.xls")
