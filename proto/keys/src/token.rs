//! The calls to a PKCS#11 library. Every call may block indefinitely.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::eddsa::{EddsaParams, EddsaSignatureScheme};
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::{Session, SessionState, UserType};
use cryptoki::slot::Slot;
use cryptoki::types::AuthPin;
use registry_proof::PublicKey;
use registry_wording::text;

use crate::uri::TokenName;
use crate::{ModuleError, Uri, failed, lock};

/// The two ways in which PKCS#11 names the curve, in DER: the object identifier 1.3.101.112, and the
/// text `edwards25519`. Some modules accept only one of them.
const CURVE_NAMES: [&[u8]; 2] = [&[0x06, 3, 0x2b, 0x65, 0x70], b"\x13\x0cedwards25519"];

/// What modules put before the 32 bytes of a public key: nothing, or the DER header of an octet
/// string, of a bit string or of a `SubjectPublicKeyInfo`.
const PUBLIC_KEY_HEADERS: [&[u8]; 4] = [
    &[],
    &[0x04, 32],
    &[0x03, 33, 0],
    &[0x30, 42, 0x30, 5, 0x06, 3, 0x2b, 0x65, 0x70, 0x03, 33, 0],
];

pub(crate) fn decode_public_key(value: &[u8]) -> Option<PublicKey> {
    let (header, key) = value.split_last_chunk()?;
    PUBLIC_KEY_HEADERS.contains(&header).then_some(PublicKey(*key))
}

/// What a token reports about its user's PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginState {
    /// This process is already logged in.
    LoggedIn,
    /// The token reports no wrong PIN.
    Ready,
    /// A wrong PIN was entered since the last successful login.
    AfterWrongPin,
    /// The PIN is locked, or one more wrong PIN would lock it.
    NoSpareAttempt,
}

/// An open session with the token that holds one key.
pub trait Token {
    /// Returns the state of the user's PIN.
    ///
    /// # Errors
    /// Fails if the module fails.
    fn login_state(&mut self) -> Result<LoginState, ModuleError>;

    /// Logs in as the user.
    ///
    /// # Errors
    /// [`ModuleError::PinRejected`] if the token refuses the PIN.
    fn log_in(&mut self, pin: &str) -> Result<(), ModuleError>;

    /// Signs a message. The caller must verify the signature.
    ///
    /// # Errors
    /// Fails if the key is missing or the module fails.
    fn sign(&mut self, message: &[u8]) -> Result<Vec<u8>, ModuleError>;
}

/// Loads the module into this process, and opens a session with the token that `uri` names.
///
/// # Errors
/// Fails if the library cannot be loaded, or unless exactly one token matches.
pub fn open_token(uri: &Uri) -> Result<Box<dyn Token>, ModuleError> {
    Ok(Box::new(LocalToken::open(uri, Pkcs11::open_ro_session)?))
}

fn call_failed(error: Error) -> ModuleError {
    match error {
        // The library's own text for a return value is several sentences long.
        Error::Pkcs11(code, function) => failed(text!(
            "the hardware module returned {code:?} from C_{function:?}: see the module's own log"
        )),
        other => failed(text!("the call to the hardware module failed: {other}")),
    }
}

/// The loaded libraries. PKCS#11 allows only one initialization per process, so sessions share it.
/// A library is never unloaded, because its own threads may still be running.
static LIBRARIES: Mutex<BTreeMap<PathBuf, Library>> = Mutex::new(BTreeMap::new());

struct Library {
    pkcs11: Pkcs11,
    leases: usize,
    /// False if another part of the application initialized the library, and may still need it.
    must_finalize: bool,
}

/// Keeps a library initialized. The last lease finalizes the library, because some libraries find
/// a reconnected token only when they are initialized again.
struct Lease {
    path: PathBuf,
    pkcs11: Pkcs11,
}

impl Lease {
    fn acquire(path: &Path) -> Result<Self, ModuleError> {
        use std::collections::btree_map::Entry;

        let mut libraries = lock(&LIBRARIES);
        let library = match libraries.entry(path.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let pkcs11 = Pkcs11::new(path).map_err(|why| {
                    failed(text!(
                        "the PKCS#11 library cannot be loaded ({why}): install it, or correct \
                         module-path"
                    ))
                })?;
                entry.insert(Library { pkcs11, leases: 0, must_finalize: false })
            }
        };
        if library.leases == 0 {
            let arguments = CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK);
            library.must_finalize = match library.pkcs11.initialize(arguments) {
                Ok(()) => true,
                Err(Error::Pkcs11(RvError::CryptokiAlreadyInitialized, _)) => false,
                Err(error) => return Err(call_failed(error)),
            };
        }
        library.leases += 1;
        Ok(Self { path: path.to_owned(), pkcs11: library.pkcs11.clone() })
    }

    fn find_slot(&self, name: &TokenName) -> Result<Slot, ModuleError> {
        let fits = |wanted: &Option<Vec<u8>>, actual: &str| {
            // The standard pads these fields with spaces, but some modules use zero bytes.
            let actual = actual.trim_end_matches(['\0', ' ']);
            wanted.as_ref().is_none_or(|wanted| wanted == actual.as_bytes())
        };
        let mut slots = self.pkcs11.get_slots_with_token().map_err(call_failed)?;
        slots.retain(|slot| {
            name.slot_id.is_none_or(|id| id == slot.id())
                && self.pkcs11.get_token_info(*slot).is_ok_and(|info| {
                    fits(&name.label, info.label())
                        && fits(&name.manufacturer, info.manufacturer_id())
                        && fits(&name.model, info.model())
                        && fits(&name.serial, info.serial_number())
                })
        });
        match slots[..] {
            [slot] => Ok(slot),
            [] => Err(failed(
                "no token matches the URI: connect the token, and check that this user may \
                 access it",
            )),
            _ => Err(failed("several tokens match the URI: add the token's serial to the URI")),
        }
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        if let Some(library) = lock(&LIBRARIES).get_mut(&self.path) {
            library.leases -= 1;
            if library.leases == 0 && library.must_finalize {
                // The next initialization reports a library that is still broken.
                let _ = library.pkcs11.clone().finalize();
            }
        }
    }
}

/// A session with a module that is loaded into this process.
pub(crate) struct LocalToken {
    // The session is declared first, so that it closes before the library is finalized.
    session: Session,
    lease: Lease,
    slot: Slot,
    uri: Uri,
}

impl LocalToken {
    pub(crate) fn open(
        uri: &Uri,
        open_session: fn(&Pkcs11, Slot) -> Result<Session, Error>,
    ) -> Result<Self, ModuleError> {
        let lease = Lease::acquire(&uri.token.module)?;
        let slot = lease.find_slot(&uri.token)?;
        let session = open_session(&lease.pkcs11, slot).map_err(call_failed)?;
        Ok(Self { session, lease, slot, uri: uri.clone() })
    }

    fn key_name(&self) -> Vec<Attribute> {
        let label = self.uri.label.clone().map(Attribute::Label);
        label.into_iter().chain(self.uri.id.clone().map(Attribute::Id)).collect()
    }

    /// Reads one attribute. Returns `None` if the object lacks it or the module does not reveal it.
    fn attribute(&self, object: ObjectHandle, kind: AttributeType) -> Option<Attribute> {
        self.session.get_attributes(object, &[kind]).ok()?.pop()
    }

    /// Finds a key by its name. The search does not name the key type, because some modules then
    /// find nothing. A key of another type cannot pass the verification of its signatures.
    fn find_key(
        &self,
        mut name: Vec<Attribute>,
        class: ObjectClass,
    ) -> Result<Option<ObjectHandle>, ModuleError> {
        name.push(Attribute::Class(class));
        let mut keys = self.session.find_objects(&name).map_err(call_failed)?;
        if keys.len() > 1 {
            keys.retain(|key| match self.attribute(*key, AttributeType::KeyType) {
                Some(Attribute::KeyType(kind)) => kind == KeyType::EC_EDWARDS,
                _ => true,
            });
        }
        match keys[..] {
            [] => Ok(None),
            [key] => Ok(Some(key)),
            _ => Err(failed("several keys match the URI: add the key's id to the URI")),
        }
    }

    fn is_name_taken(&self) -> Result<bool, ModuleError> {
        Ok(!self.session.find_objects(&self.key_name()).map_err(call_failed)?.is_empty())
    }

    /// Generates a key pair whose private key cannot be exported.
    pub(crate) fn generate_key(&self) -> Result<(), ModuleError> {
        if self.is_name_taken()? {
            return Err(failed(
                "the token already has a key with this name: choose another name, or use the \
                 existing key with `registryctl signing link-key`",
            ));
        }
        let [identifier, text] = CURVE_NAMES;
        let Err(first) = self.generate_pair(identifier) else { return Ok(()) };
        // Modules differ in the error for an unknown curve, so any failure that left no key counts.
        if self.is_name_taken()? {
            return Err(call_failed(first));
        }
        self.generate_pair(text).map_err(|second| match first {
            Error::Pkcs11(RvError::CurveNotSupported | RvError::DomainParamsInvalid, _) => {
                call_failed(second)
            }
            _ => call_failed(first),
        })
    }

    fn generate_pair(&self, curve: &[u8]) -> Result<(), Error> {
        let mut name = self.key_name();
        // Other tools pair the two halves of a key by their id.
        if self.uri.id.is_none() {
            name.extend(self.uri.label.clone().map(Attribute::Id));
        }
        name.push(Attribute::Token(true));
        let curve = Attribute::EcParams(curve.to_vec());
        let public = [curve, Attribute::Verify(true), Attribute::Private(false)];
        let private = [
            Attribute::Sign(true),
            Attribute::Private(true),
            Attribute::Sensitive(true),
            Attribute::Extractable(false),
        ];
        let (public, private) = ([&name[..], &public].concat(), [&name[..], &private].concat());
        self.session
            .generate_key_pair(&Mechanism::EccEdwardsKeyPairGen, &public, &private)
            .map(drop)
    }

    /// Reads the public key. A vendor's tool may have stored it under another label with the private
    /// key's id, or only as an attribute of the private key.
    pub(crate) fn public_key(&self) -> Result<PublicKey, ModuleError> {
        let private = self.find_key(self.key_name(), ObjectClass::PRIVATE_KEY)?;
        let mut public = self.find_key(self.key_name(), ObjectClass::PUBLIC_KEY)?;
        if public.is_none()
            && let Some(Attribute::Id(id)) =
                private.and_then(|key| self.attribute(key, AttributeType::Id))
            && !id.is_empty()
        {
            public = self.find_key(vec![Attribute::Id(id)], ObjectClass::PUBLIC_KEY)?;
        }
        let kinds = [AttributeType::EcPoint, AttributeType::PublicKeyInfo];
        let mut places =
            public.into_iter().chain(private).flat_map(|key| kinds.map(|it| (key, it)));
        let found = places.find_map(|(key, kind)| match self.attribute(key, kind)? {
            Attribute::EcPoint(value) | Attribute::PublicKeyInfo(value) => {
                decode_public_key(&value)
            }
            _ => None,
        });
        found.ok_or_else(|| {
            failed(
                "the token has no Ed25519 public key with this name: check object and id in the URI",
            )
        })
    }
}

impl Token for LocalToken {
    fn login_state(&mut self) -> Result<LoginState, ModuleError> {
        let session = self.session.get_session_info().map_err(call_failed)?;
        if matches!(session.session_state(), SessionState::RoUser | SessionState::RwUser) {
            return Ok(LoginState::LoggedIn);
        }
        let token = self.lease.pkcs11.get_token_info(self.slot).map_err(call_failed)?;
        Ok(if token.user_pin_locked() || token.user_pin_final_try() {
            LoginState::NoSpareAttempt
        } else if token.user_pin_count_low() {
            LoginState::AfterWrongPin
        } else {
            LoginState::Ready
        })
    }

    fn log_in(&mut self, pin: &str) -> Result<(), ModuleError> {
        match self.session.login(UserType::User, Some(&AuthPin::from(pin))) {
            Ok(()) | Err(Error::Pkcs11(RvError::UserAlreadyLoggedIn, _)) => Ok(()),
            Err(Error::Pkcs11(
                RvError::PinIncorrect
                | RvError::PinInvalid
                | RvError::PinLenRange
                | RvError::PinExpired
                | RvError::PinLocked,
                _,
            )) => Err(ModuleError::PinRejected),
            Err(error) => Err(call_failed(error)),
        }
    }

    fn sign(&mut self, message: &[u8]) -> Result<Vec<u8>, ModuleError> {
        let key = self.find_key(self.key_name(), ObjectClass::PRIVATE_KEY)?.ok_or_else(|| {
            failed("the token has no Ed25519 private key with this name: check object and id in the URI")
        })?;
        let mechanism = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        self.session.sign(&mechanism, key, message).map_err(call_failed)
    }
}
