// The English names of time zones, as Java 17 reports them for the US locale.
#include "core/cypher/library/zone_names.h"

namespace graphdb::cypher {
namespace {

// NOLINTBEGIN(bugprone-suspicious-missing-comma): a row takes several lines.
constexpr absl::string_view kZoneNameRows[] = {
    "PST|PDT|PT|Pacific Standard Time|Pacific Daylight Time|Pacific Time|America/Los_Angeles "
    "America/Ensenada America/Tijuana America/Vancouver Canada/Pacific Mexico/BajaNorte PST8PDT "
    "US/Pacific",
    "MST|MDT|MT|Mountain Standard Time|Mountain Daylight Time|Mountain Time|America/Denver "
    "America/Boise America/Cambridge_Bay America/Ciudad_Juarez America/Creston America/Dawson "
    "America/Dawson_Creek America/Edmonton America/Fort_Nelson America/Inuvik America/Phoenix "
    "America/Shiprock America/Whitehorse America/Yellowknife Canada/Mountain Canada/Yukon MST7MDT "
    "Navajo US/Arizona US/Mountain",
    "CST|CDT|CT|Central Standard Time|Central Daylight Time|Central Time|America/Chicago "
    "America/Bahia_Banderas America/Belize America/Chihuahua America/Costa_Rica "
    "America/El_Salvador America/Guatemala America/Indiana/Knox America/Indiana/Tell_City "
    "America/Knox_IN America/Managua America/Matamoros America/Menominee America/Merida "
    "America/Mexico_City America/Monterrey America/North_Dakota/Beulah "
    "America/North_Dakota/Center America/North_Dakota/New_Salem America/Ojinaga "
    "America/Rainy_River America/Rankin_Inlet America/Regina America/Resolute "
    "America/Swift_Current America/Tegucigalpa America/Winnipeg CST6CDT Canada/Central "
    "Canada/Saskatchewan Mexico/General US/Central US/Indiana-Starke",
    "EST|EDT|ET|Eastern Standard Time|Eastern Daylight Time|Eastern Time|America/New_York "
    "America/Atikokan America/Cancun America/Cayman America/Coral_Harbour America/Detroit "
    "America/Fort_Wayne America/Grand_Turk America/Indiana/Indianapolis America/Indiana/Marengo "
    "America/Indiana/Petersburg America/Indiana/Vevay America/Indiana/Vincennes "
    "America/Indiana/Winamac America/Indianapolis America/Iqaluit America/Jamaica "
    "America/Kentucky/Louisville America/Kentucky/Monticello America/Louisville America/Montreal "
    "America/Nassau America/Nipigon America/Panama America/Pangnirtung America/Port-au-Prince "
    "America/Thunder_Bay America/Toronto Canada/Eastern EST5EDT Jamaica US/East-Indiana "
    "US/Eastern US/Michigan",
    "HST|HDT|HST|Hawaii-Aleutian Standard Time|Hawaii-Aleutian Daylight Time|Hawaii-Aleutian Time|"
    "Pacific/Honolulu US/Hawaii",
    "AKST|AKDT|AKT|Alaska Standard Time|Alaska Daylight Time|Alaska Time|America/Anchorage "
    "America/Juneau America/Metlakatla America/Nome America/Sitka America/Yakutat US/Alaska",
    "AST|ADT|AT|Atlantic Standard Time|Atlantic Daylight Time|Atlantic Time|America/Halifax "
    "America/Anguilla America/Antigua America/Aruba America/Barbados America/Blanc-Sablon "
    "America/Curacao America/Dominica America/Glace_Bay America/Goose_Bay America/Grenada "
    "America/Guadeloupe America/Kralendijk America/Lower_Princes America/Marigot "
    "America/Martinique America/Moncton America/Montserrat America/Port_of_Spain "
    "America/Puerto_Rico America/Santo_Domingo America/St_Barthelemy America/St_Kitts "
    "America/St_Lucia America/St_Thomas America/St_Vincent America/Thule America/Tortola "
    "America/Virgin Atlantic/Bermuda Canada/Atlantic",
    "NST|NDT|NT|Newfoundland Standard Time|Newfoundland Daylight Time|Newfoundland Time|"
    "America/St_Johns Canada/Newfoundland",
    "CET|CEST|CET|Central European Standard Time|Central European Summer Time|Central European "
    "Time|Europe/Paris Africa/Algiers Africa/Ceuta Africa/Tunis Arctic/Longyearbyen "
    "Atlantic/Jan_Mayen Europe/Amsterdam Europe/Andorra Europe/Belgrade Europe/Berlin "
    "Europe/Bratislava Europe/Brussels Europe/Budapest Europe/Busingen Europe/Copenhagen "
    "Europe/Gibraltar Europe/Ljubljana Europe/Luxembourg Europe/Madrid Europe/Malta Europe/Monaco "
    "Europe/Oslo Europe/Podgorica Europe/Prague Europe/Rome Europe/San_Marino Europe/Sarajevo "
    "Europe/Skopje Europe/Stockholm Europe/Tirane Europe/Vaduz Europe/Vatican Europe/Vienna "
    "Europe/Warsaw Europe/Zagreb Europe/Zurich Poland",
    "GMT|GMT|GMT|Greenwich Mean Time|Greenwich Mean Time|Greenwich Mean Time|GMT Africa/Abidjan "
    "Africa/Bamako Africa/Banjul Africa/Bissau Africa/Conakry Africa/Dakar Africa/Freetown "
    "Africa/Lome Africa/Monrovia Africa/Nouakchott Africa/Ouagadougou Africa/Sao_Tome "
    "Africa/Timbuktu America/Danmarkshavn Atlantic/Reykjavik Atlantic/St_Helena Etc/GMT "
    "Etc/Greenwich Greenwich Iceland",
    "IST|IDT|IT|Israel Standard Time|Israel Daylight Time|Israel Time|Asia/Jerusalem "
    "Asia/Tel_Aviv Israel",
    "JST|JDT|JT|Japan Standard Time|Japan Daylight Time|Japan Time|Asia/Tokyo Japan",
    "EET|EEST|EET|Eastern European Standard Time|Eastern European Summer Time|Eastern European "
    "Time|Europe/Bucharest Africa/Cairo Africa/Tripoli Asia/Amman Asia/Beirut Asia/Damascus "
    "Asia/Gaza Asia/Hebron Asia/Nicosia Egypt Europe/Athens Europe/Chisinau Europe/Helsinki "
    "Europe/Kaliningrad Europe/Kiev Europe/Kyiv Europe/Mariehamn Europe/Nicosia Europe/Riga "
    "Europe/Sofia Europe/Tallinn Europe/Tiraspol Europe/Uzhgorod Europe/Vilnius Europe/Zaporozhye "
    "Libya",
    "CST|CDT|CT|China Standard Time|China Daylight Time|China Time|Asia/Shanghai Asia/Chongqing "
    "Asia/Chungking Asia/Harbin Asia/Macao Asia/Macau PRC",
    "UTC|UTC|UTC|Coordinated Universal Time|Coordinated Universal Time|Coordinated Universal Time|"
    "UTC Etc/UCT Etc/UTC Etc/Universal Etc/Zulu UCT Universal Zulu",
    "AST|ADT|AT|Arabian Standard Time|Arabian Daylight Time|Arabian Time|Asia/Riyadh Asia/Aden "
    "Asia/Baghdad Asia/Bahrain Asia/Kuwait Asia/Qatar",
    "AZT|AZST|AZT|Azerbaijan Standard Time|Azerbaijan Summer Time|Azerbaijan Time|Asia/Baku",
    "TLT|TLST|TLT|East Timor Time|Timor-Leste Summer Time|Timor-Leste Time|Asia/Dili",
    "HOVT|HOVST|HOVT|Hovd Standard Time|Hovd Summer Time|Hovd Time|Asia/Hovd",
    "OMST|OMSST|OMST|Omsk Standard Time|Omsk Summer Time|Omsk Time|Asia/Omsk",
    "ORAT|ORAST|ORAT|West Kazakhstan Time|Oral Summer Time|Oral Time|Asia/Oral",
    "AQTT|AQTST|AQTT|West Kazakhstan Time|Aqtau Summer Time|Aqtau Time|Asia/Aqtau",
    "YAKT|YAKST|YAKT|Yakutsk Standard Time|Yakutsk Summer Time|Yakutsk Time|Asia/Yakutsk "
    "Asia/Chita Asia/Khandyga",
    "BDT|BDST|BDT|Bangladesh Standard Time|Bangladesh Summer Time|Bangladesh Time|Asia/Dhaka "
    "Asia/Dacca",
    "GST|GDT|GT|Gulf Standard Time|Gulf Daylight Time|Gulf Time|Asia/Dubai Asia/Muscat",
    "AFT|AFST|AFT|Afghanistan Time|Afghanistan Summer Time|Afghanistan Time|Asia/Kabul",
    "KST|KDT|KT|Korean Standard Time|Korean Daylight Time|Korean Time|Asia/Seoul Asia/Pyongyang "
    "ROK",
    "CAT|CAST|CAT|Central Africa Time|Central African Summer Time|Central Africa Time|"
    "Africa/Maputo Africa/Blantyre Africa/Bujumbura Africa/Gaborone Africa/Harare Africa/Juba "
    "Africa/Khartoum Africa/Kigali Africa/Lubumbashi Africa/Lusaka",
    "ALMT|ALMST|ALMT|East Kazakhstan Time|Alma-Ata Summer Time|Alma-Ata Time|Asia/Almaty",
    "ANAT|ANAST|ANAT|Anadyr Standard Time|Anadyr Summer Time|Anadyr Time|Asia/Anadyr",
    "AQTT|AQTST|AQTT|West Kazakhstan Time|Aqtobe Summer Time|Aqtobe Time|Asia/Aqtobe",
    "GMT+05:00|GMT+05:00|GMT+05:00|West Kazakhstan Time|Atyrau Daylight Time|Atyrau Time|"
    "Asia/Atyrau",
    "BNT|BNST|BNT|Brunei Darussalam Time|Brunei Summer Time|Brunei Time|Asia/Brunei",
    "PST|PDT|PT|Philippine Standard Time|Philippine Summer Time|Philippine Time|Asia/Manila",
    "ICT|ICST|ICT|Indochina Time|Indochina Summer Time|Indochina Time|Asia/Bangkok "
    "Asia/Ho_Chi_Minh Asia/Phnom_Penh Asia/Saigon Asia/Vientiane",
    "CST|CDT|CT|Taipei Standard Time|Taipei Daylight Time|Taipei Time|Asia/Taipei",
    "IRST|IRDT|IRT|Iran Standard Time|Iran Daylight Time|Iran Time|Asia/Tehran Iran",
    "SCT|SCST|SCT|Seychelles Time|Seychelles Summer Time|Seychelles Time|Indian/Mahe",
    "CHUT|CHUST|CHUT|Chuuk Time|Chuuk Summer Time|Chuuk Time|Pacific/Yap Pacific/Chuuk "
    "Pacific/Truk",
    "GMT|GHST|GMT|Greenwich Mean Time|Ghana Summer Time|Ghana Mean Time|Africa/Accra",
    "WAT|WAST|WAT|West Africa Standard Time|West Africa Summer Time|West Africa Time|Africa/Lagos "
    "Africa/Bangui Africa/Brazzaville Africa/Douala Africa/Kinshasa Africa/Libreville "
    "Africa/Luanda Africa/Malabo Africa/Ndjamena Africa/Niamey Africa/Porto-Novo",
    "HAST|HADT|HAT|Hawaii-Aleutian Standard Time|Hawaii-Aleutian Daylight Time|Hawaii-Aleutian "
    "Time|America/Adak America/Atka Pacific/Johnston US/Aleutian",
    "PET|PEST|PET|Peru Standard Time|Peru Summer Time|Peru Time|America/Lima",
    "KGT|KGST|KGT|Kyrgyzstan Time|Kirgizstan Summer Time|Kirgizstan Time|Asia/Bishkek",
    "IST|IDT|IT|India Standard Time|India Daylight Time|India Time|Asia/Kolkata Asia/Calcutta "
    "Asia/Colombo",
    "IRKT|IRKST|IRKT|Irkutsk Standard Time|Irkutsk Summer Time|Irkutsk Time|Asia/Irkutsk",
    "WIB|WIST|WIB|Western Indonesia Time|West Indonesia Summer Time|West Indonesia Time|"
    "Asia/Jakarta Asia/Pontianak",
    "PKT|PKST|PKT|Pakistan Standard Time|Pakistan Summer Time|Pakistan Time|Asia/Karachi",
    "MYT|MYST|MYT|Malaysia Time|Malaysia Summer Time|Malaysia Time|Asia/Kuching Asia/Kuala_Lumpur",
    "MAGT|MAGST|MAGT|Magadan Standard Time|Magadan Summer Time|Magadan Time|Asia/Magadan",
    "MMT|MMST|MMT|Myanmar Time|Myanmar Summer Time|Myanmar Time|Asia/Yangon Asia/Rangoon",
    "GET|GEST|GET|Georgia Standard Time|Georgia Summer Time|Georgia Time|Asia/Tbilisi",
    "BTT|BTST|BTT|Bhutan Time|Bhutan Summer Time|Bhutan Time|Asia/Thimphu Asia/Thimbu",
    "AMT|AMST|AMT|Armenia Standard Time|Armenia Summer Time|Armenia Time|Asia/Yerevan",
    "MSK|MSD|MT|Moscow Standard Time|Moscow Summer Time|Moscow Time|Europe/Moscow Europe/Minsk "
    "Europe/Simferopol W-SU",
    "CCT|CCST|CCT|Cocos Islands Time|Cocos Islands Summer Time|Cocos Islands Time|Indian/Cocos",
    "WSST|WSDT|WST|Apia Standard Time|Apia Daylight Time|Apia Time|Pacific/Apia",
    "FJT|FJST|FJT|Fiji Standard Time|Fiji Summer Time|Fiji Time|Pacific/Fiji",
    "ChST|ChDT|ChT|Chamorro Standard Time|Chamorro Daylight Time|Chamorro Time|Pacific/Guam "
    "Pacific/Saipan",
    "NUT|NUST|NUT|Niue Time|Niue Summer Time|Niue Time|Pacific/Niue",
    "WAKT|WAKST|WAKT|Wake Island Time|Wake Summer Time|Wake Time|Pacific/Wake",
    "EAT|EAST|EAT|East Africa Time|Eastern African Summer Time|Eastern Africa Time|Africa/Nairobi "
    "Africa/Addis_Ababa Africa/Asmara Africa/Asmera Africa/Dar_es_Salaam Africa/Djibouti "
    "Africa/Kampala Africa/Mogadishu Indian/Antananarivo Indian/Comoro Indian/Mayotte",
    "SAST|SAST|SAT|South Africa Standard Time|South Africa Summer Time|South Africa Time|"
    "Africa/Johannesburg Africa/Maseru Africa/Mbabane",
    "BRT|BRST|BRT|Brasilia Standard Time|Brasilia Summer Time|Brasilia Time|America/Sao_Paulo "
    "America/Araguaina America/Bahia America/Belem America/Fortaleza America/Maceio "
    "America/Recife America/Santarem Brazil/East",
    "ART|ARST|ART|Argentina Standard Time|Argentina Summer Time|Argentina Time|"
    "America/Argentina/Buenos_Aires America/Argentina/Catamarca America/Argentina/ComodRivadavia "
    "America/Argentina/Cordoba America/Argentina/Jujuy America/Argentina/La_Rioja "
    "America/Argentina/Mendoza America/Argentina/Rio_Gallegos America/Argentina/Salta "
    "America/Argentina/San_Juan America/Argentina/San_Luis America/Argentina/Tucuman "
    "America/Argentina/Ushuaia America/Buenos_Aires America/Catamarca America/Cordoba "
    "America/Jujuy America/Mendoza America/Rosario",
    "TMT|TMST|TMT|Turkmenistan Standard Time|Turkmenistan Summer Time|Turkmenistan Time|"
    "Asia/Ashgabat Asia/Ashkhabad",
    "TJT|TJST|TJT|Tajikistan Time|Tajikistan Summer Time|Tajikistan Time|Asia/Dushanbe",
    "WIT|EIST|WIT|Eastern Indonesia Time|East Indonesia Summer Time|East Indonesia Time|"
    "Asia/Jayapura",
    "NPT|NPST|NPT|Nepal Time|Nepal Summer Time|Nepal Time|Asia/Kathmandu Asia/Katmandu",
    "WITA|CIST|WITA|Central Indonesia Time|Central Indonesia Summer Time|Central Indonesia Time|"
    "Asia/Makassar Asia/Ujung_Pandang",
    "QOST|QOSST|QOST|East Kazakhstan Time|Kostanay Summer Time|Kostanay Time|Asia/Qostanay",
    "SAKT|SAKST|SAKT|Sakhalin Standard Time|Sakhalin Summer Time|Sakhalin Time|Asia/Sakhalin",
    "UZT|UZST|UZT|Uzbekistan Standard Time|Uzbekistan Summer Time|Uzbekistan Time|Asia/Tashkent "
    "Asia/Samarkand",
    "VLAT|VLAST|VLAT|Vladivostok Standard Time|Vladivostok Summer Time|Vladivostok Time|"
    "Asia/Vladivostok Asia/Ust-Nera",
    "GMT|IST|IT|Greenwich Mean Time|Irish Standard Time|Irish Time|Europe/Dublin Eire",
    "GMT|BST|BT|Greenwich Mean Time|British Summer Time|British Time|Europe/London Europe/Belfast "
    "Europe/Guernsey Europe/Isle_of_Man Europe/Jersey GB GB-Eire",
    "WET|WEST|WET|Western European Standard Time|Western European Summer Time|Western European "
    "Time|Atlantic/Canary Atlantic/Faeroe Atlantic/Faroe Atlantic/Madeira Europe/Lisbon Portugal",
    "SAMT|SAMST|SAMT|Samara Standard Time|Samara Summer Time|Samara Time|Europe/Samara",
    "IOT|IOST|IOT|Indian Ocean Time|Indian Ocean Territory Summer Time|Indian Ocean Territory "
    "Time|Indian/Chagos",
    "VUT|VUST|VUT|Vanuatu Standard Time|Vanuatu Summer Time|Vanuatu Time|Pacific/Efate",
    "NRT|NRST|NRT|Nauru Time|Nauru Summer Time|Nauru Time|Pacific/Nauru",
    "PWT|PWST|PWT|Palau Time|Palau Summer Time|Palau Time|Pacific/Palau",
    "COT|COST|COT|Colombia Standard Time|Colombia Summer Time|Colombia Time|America/Bogota",
    "AMT|AMST|AMT|Amazon Standard Time|Amazon Summer Time|Amazon Time|America/Manaus "
    "America/Boa_Vista America/Campo_Grande America/Cuiaba America/Porto_Velho Brazil/West",
    "GYT|GYST|GYT|Guyana Time|Guyana Summer Time|Guyana Time|America/Guyana",
    "CST|CDT|CT|Cuba Standard Time|Cuba Daylight Time|Cuba Time|America/Havana Cuba",
    "BOT|BOST|BOT|Bolivia Time|Bolivia Summer Time|Bolivia Time|America/La_Paz",
    "HKT|HKST|HKT|Hong Kong Standard Time|Hong Kong Summer Time|Hong Kong Time|Asia/Hong_Kong "
    "Hongkong",
    "PETT|PETST|PETT|Petropavlovsk-Kamchatski Standard Time|Petropavlovsk-Kamchatski Summer Time|"
    "Petropavlovsk-Kamchatski Time|Asia/Kamchatka",
    "QYZT|QYZST|QYZT|West Kazakhstan Time|Qyzylorda Summer Time|Qyzylorda Time|Asia/Qyzylorda",
    "SGT|SGST|SGT|Singapore Standard Time|Singapore Summer Time|Singapore Time|Asia/Singapore "
    "Singapore",
    "RET|REST|RET|Réunion Time|Reunion Summer Time|Reunion Time|Indian/Reunion",
    "EAST|EASST|EAST|Easter Island Standard Time|Easter Island Summer Time|Easter Island Time|"
    "Pacific/Easter Chile/EasterIsland",
    "KOST|KOSST|KOST|Kosrae Time|Kosrae Summer Time|Kosrae Time|Pacific/Kosrae",
    "MHT|MHST|MHT|Marshall Islands Time|Marshall Islands Summer Time|Marshall Islands Time|"
    "Pacific/Majuro Kwajalein Pacific/Kwajalein",
    "SST|SDT|ST|Samoa Standard Time|Samoa Daylight Time|Samoa Time|Pacific/Pago_Pago "
    "Pacific/Midway Pacific/Samoa US/Samoa",
    "NCT|NCST|NCT|New Caledonia Standard Time|New Caledonia Summer Time|New Caledonia Time|"
    "Pacific/Noumea",
    "PONT|PONST|PONT|Ponape Time|Pohnpei Summer Time|Ponape Time|Pacific/Ponape Pacific/Pohnpei",
    "TAHT|TAHST|TAHT|Tahiti Time|Tahiti Summer Time|Tahiti Time|Pacific/Tahiti",
    "GILT|GILST|GILT|Gilbert Islands Time|Gilbert Is. Summer Time|Gilbert Is. Time|Pacific/Tarawa",
    "WFT|WFST|WFT|Wallis & Futuna Time|Wallis & Futuna Summer Time|Wallis & Futuna Time|"
    "Pacific/Wallis",
    "CAT|WAT|CAT|Central Africa Time|Western African Time|Central African Time|Africa/Windhoek",
    "VET|VEST|VET|Venezuela Time|Venezuela Summer Time|Venezuela Time|America/Caracas",
    "GFT|GFST|GFT|French Guiana Time|French Guiana Summer Time|French Guiana Time|America/Cayenne",
    "WGT|WGST|WGT|West Greenland Standard Time|West Greenland Summer Time|West Greenland Time|"
    "America/Nuuk America/Godthab",
    "FNT|FNST|FNT|Fernando de Noronha Standard Time|Fernando de Noronha Summer Time|Fernando de "
    "Noronha Time|America/Noronha Brazil/DeNoronha",
    "CHOT|CHOST|CHOT|Ulaanbaatar Standard Time|Ulaanbaatar Summer Time|Ulaanbaatar Time|"
    "Asia/Choibalsan",
    "AZOT|AZOST|AZOT|Azores Standard Time|Azores Summer Time|Azores Time|Atlantic/Azores",
    "ACWST|ACWDT|ACWT|Australian Central Western Standard Time|Australian Central Western "
    "Daylight Time|Australian Central Western Time|Australia/Eucla",
    "AWST|AWDT|AWT|Australian Western Standard Time|Australian Western Daylight Time|Western "
    "Australia Time|Australia/Perth Australia/West",
    "MVT|MVST|MVT|Maldives Time|Maldives Summer Time|Maldives Time|Indian/Maldives",
    "CHAST|CHADT|CHAT|Chatham Standard Time|Chatham Daylight Time|Chatham Time|Pacific/Chatham "
    "NZ-CHAT",
    "TKT|TKST|TKT|Tokelau Time|Tokelau Summer Time|Tokelau Time|Pacific/Fakaofo",
    "GAMT|GAMST|GAMT|Gambier Time|Gambier Summer Time|Gambier Time|Pacific/Gambier",
    "NFT|NFST|NFT|Norfolk Island Standard Time|Norfolk Island Daylight Time|Norfolk Island Time|"
    "Pacific/Norfolk",
    "PYT|PYST|PYT|Paraguay Standard Time|Paraguay Summer Time|Paraguay Time|America/Asuncion",
    "ACT|ACST|ACT|Acre Standard Time|Acre Summer Time|Acre Time|America/Rio_Branco "
    "America/Eirunepe America/Porto_Acre Brazil/Acre",
    "MST|MDT|MT|Mexican Pacific Standard Time|Mexican Pacific Daylight Time|Mexican Pacific Time|"
    "America/Mazatlan America/Hermosillo Mexico/BajaSur",
    "PMST|PMDT|PMT|St. Pierre & Miquelon Standard Time|St. Pierre & Miquelon Daylight Time|St. "
    "Pierre & Miquelon Time|America/Miquelon",
    "CLT|CLST|CLT|Chile Standard Time|Chile Summer Time|Chile Time|America/Santiago "
    "Chile/Continental",
    "AWST|AWDT|AWT|Casey Time|Australian Western Daylight Time|Australian Western Time|"
    "Antarctica/Casey",
    "DAVT|DAVST|DAVT|Davis Time|Davis Summer Time|Davis Time|Antarctica/Davis",
    "SYOT|SYOST|SYOT|Syowa Time|Syowa Summer Time|Syowa Time|Antarctica/Syowa",
    "GMT|CEST|ATT|Greenwich Mean Time|Central European Summer Time|Troll Time|Antarctica/Troll",
    "KRAT|KRAST|KRAT|Krasnoyarsk Standard Time|Krasnoyarsk Summer Time|Krasnoyarsk Time|"
    "Asia/Krasnoyarsk Asia/Novokuznetsk",
    "NOVT|NOVST|NOVT|Novosibirsk Standard Time|Novosibirsk Summer Time|Novosibirsk Time|"
    "Asia/Novosibirsk",
    "ULAT|ULAST|ULAT|Ulaanbaatar Standard Time|Ulaanbaatar Summer Time|Ulaanbaatar Time|"
    "Asia/Ulaanbaatar Asia/Ulan_Bator",
    "FKT|FKST|FKT|Falkland Islands Standard Time|Falkland Islands Summer Time|Falkland Islands "
    "Time|Atlantic/Stanley",
    "AEST|AEDT|AET|Australian Eastern Standard Time|Australian Eastern Daylight Time|Eastern "
    "Australia Time|Australia/Sydney Antarctica/Macquarie Australia/ACT Australia/Brisbane "
    "Australia/Canberra Australia/Currie Australia/Hobart Australia/Lindeman Australia/Melbourne "
    "Australia/NSW Australia/Queensland Australia/Tasmania Australia/Victoria",
    "ACST|ACDT|ACT|Australian Central Standard Time|Australian Central Daylight Time|Central "
    "Australia Time|Australia/Adelaide Australia/Broken_Hill Australia/Darwin Australia/North "
    "Australia/South Australia/Yancowinna",
    "MSK|MSD|MT|Volgograd Standard Time|Volgograd Summer Time|Volgograd Time|Europe/Volgograd",
    "CXT|CXST|CIT|Christmas Island Time|Christmas Island Summer Time|Christmas Island Time|"
    "Indian/Christmas",
    "TFT|TFST|TFT|French Southern & Antarctic Time|French Southern & Antarctic Lands Summer Time|"
    "French Southern & Antarctic Lands Time|Indian/Kerguelen",
    "MUT|MUST|MUT|Mauritius Standard Time|Mauritius Summer Time|Mauritius Time|Indian/Mauritius",
    "NZST|NZDT|NZT|New Zealand Standard Time|New Zealand Daylight Time|New Zealand Time|"
    "Pacific/Auckland Antarctica/McMurdo Antarctica/South_Pole NZ",
    "TVT|TVST|TVT|Tuvalu Time|Tuvalu Summer Time|Tuvalu Time|Pacific/Funafuti",
    "PST|PDT|PT|Pitcairn Time|Pitcairn Daylight Time|Pitcairn Time|Pacific/Pitcairn",
    "ECT|ECST|ECT|Ecuador Time|Ecuador Summer Time|Ecuador Time|America/Guayaquil",
    "MAWT|MAWST|MAWT|Mawson Time|Mawson Summer Time|Mawson Time|Antarctica/Mawson",
    "VOST|VOSST|VOST|Vostok Time|Vostok Summer Time|Vostok Time|Antarctica/Vostok",
    "PHOT|PHOST|PHOT|Phoenix Islands Time|Phoenix Is. Summer Time|Phoenix Is. Time|"
    "Pacific/Enderbury",
    "GALT|GALST|GALT|Galapagos Time|Galapagos Summer Time|Galapagos Time|Pacific/Galapagos",
    "MART|MARST|MART|Marquesas Time|Marquesas Summer Time|Marquesas Time|Pacific/Marquesas",
    "CKT|CKHST|CKT|Cook Islands Standard Time|Cook Islands Half Summer Time|Cook Islands Time|"
    "Pacific/Rarotonga",
    "TOT|TOST|TOT|Tonga Standard Time|Tonga Summer Time|Tonga Time|Pacific/Tongatapu",
    "UYT|UYST|UYT|Uruguay Standard Time|Uruguay Summer Time|Uruguay Time|America/Montevideo",
    "SRT|SRST|SRT|Suriname Time|Suriname Summer Time|Suriname Time|America/Paramaribo",
    "ROTT|ROTST|ROTT|Rothera Time|Rothera Summer Time|Rothera Time|Antarctica/Rothera",
    "YEKT|YEKST|YEKT|Yekaterinburg Standard Time|Yekaterinburg Summer Time|Yekaterinburg Time|"
    "Asia/Yekaterinburg",
    "LINT|LINST|LINT|Line Islands Time|Line Is. Summer Time|Line Is. Time|Pacific/Kiritimati",
    "CVT|CVST|CVT|Cape Verde Standard Time|Cape Verde Summer Time|Cape Verde Time|"
    "Atlantic/Cape_Verde",
    "LHST|LHDT|LHT|Lord Howe Standard Time|Lord Howe Daylight Time|Lord Howe Time|"
    "Australia/Lord_Howe Australia/LHI",
    "SBT|SBST|SBT|Solomon Islands Time|Solomon Is. Summer Time|Solomon Is. Time|"
    "Pacific/Guadalcanal",
    "PST|PDT|PT|Northwest Mexico Standard Time|Northwest Mexico Daylight Time|Northwest Mexico "
    "Time|America/Santa_Isabel",
    "EGT|EGST|EGT|East Greenland Standard Time|East Greenland Summer Time|East Greenland Time|"
    "America/Scoresbysund",
    "PGT|PGST|PGT|Papua New Guinea Time|Papua New Guinea Summer Time|Papua New Guinea Time|"
    "Pacific/Port_Moresby",
    "GST|GDT|GT|South Georgia Time|South Georgia Daylight Time|South Georgia Time|"
    "Atlantic/South_Georgia",
    "DDUT|DDUST|DDUT|Dumont-d’Urville Time|Dumont-d'Urville Summer Time|Dumont-d'Urville Time|"
    "Antarctica/DumontDUrville",
    "XJT|XJDT|XJT|Xinjiang Standard Time|Xinjiang Daylight Time|Xinjiang Time|Asia/Urumqi "
    "Asia/Kashgar",
    "CET|CEST|CET|Central European Time|Central European Summer Time|Central European Time|CET",
    "TRT|TRST|TRT|Turkey Time|Turkey Summer Time|Turkey Time|Europe/Istanbul Asia/Istanbul Turkey",
    "GMT+07:00|GMT+07:00|GMT+07:00|Tomsk Standard Time|Tomsk Daylight Time|Tomsk Time|Asia/Tomsk",
    "GMT+04:00|GMT+04:00|GMT+04:00|Saratov Standard Time|Saratov Standard Time|Saratov Time|"
    "Europe/Saratov",
    "BST|BST|BT|Bougainville Standard Time|Bougainville Daylight Time|Bougainville Time|"
    "Pacific/Bougainville",
    "GMT+07:00|GMT+07:00|GMT+07:00|Barnaul Standard Time|Barnaul Daylight Time|Barnaul Time|"
    "Asia/Barnaul",
    "MET|MEST|MET|Middle Europe Time|Middle Europe Summer Time|Middle Europe Time|MET",
    "WET|WEST|WET|Western European Time|Western European Summer Time|Western European Time|"
    "Africa/El_Aaiun Africa/Casablanca WET",
    "CLT|CLST|CLT|Chile Time|Chile Summer Time|Chile Time|Antarctica/Palmer",
    "GMT-03:00|GMT-03:00|GMT-03:00|Punta Arenas Standard Time|Punta Arenas Standard Time|Punta "
    "Arenas Time|America/Punta_Arenas",
    "MSK|MSD|MT|Moscow Standard Time|Moscow Daylight Time|Moscow Time|Europe/Kirov",
    "GMT+13:00|GMT+13:00|GMT+13:00|Kanton Standard Time|Kanton Daylight Time|Kanton Time|"
    "Pacific/Kanton",
    "GMT+04:00|GMT+04:00|GMT+04:00|Astrakhan Standard Time|Astrakhan Standard Time|Astrakhan Time|"
    "Europe/Astrakhan",
    "EET|EEST|EET|Eastern European Time|Eastern European Summer Time|Eastern European Time|"
    "Asia/Famagusta EET",
    "GMT+04:00|GMT+04:00|GMT+04:00|Ulyanovsk Standard Time|Ulyanovsk Standard Time|Ulyanovsk Time|"
    "Europe/Ulyanovsk",
    "SRET|SREDT|SRET|Srednekolymsk Time|Srednekolymsk Daylight Time|Srednekolymsk Time|"
    "Asia/Srednekolymsk",
};
// NOLINTEND(bugprone-suspicious-missing-comma)

}  // namespace

absl::Span<const absl::string_view> ZoneNameRows() { return kZoneNameRows; }

}  // namespace graphdb::cypher
